import ArgumentParser
import Egress
import JSON

struct AutomationCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "automation", abstract: "Pause and resume all deliveries, rules and schedules.",
        subcommands: [Status.self, Pause.self, Resume.self])
    private static let resource = Resource(
        name: "automation",
        columns: [
            ("PAUSED", "paused"), ("REASON", "pause_reason"), ("PENDING DELIVERIES", "pending_deliveries"),
            ("UNCERTAIN", "uncertain_deliveries"), ("PENDING EVENTS", "pending_events"),
        ])

    struct Status: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show whether automation runs, and how much work waits.")
        @OptionGroup var options: ClientOptions

        func run() async throws {
            resource.print(try await options.client().request(.get, resource.path()).body, options)
        }
    }

    struct Pause: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Stop sending and firing. Webhooks are still accepted.")
        @OptionGroup var options: ClientOptions

        func run() async throws {
            resource.print(try await options.client().request(.post, resource.path("pause")).body, options)
        }
    }

    struct Resume: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Resume after a pause or a restore from backup.")
        @OptionGroup var options: ClientOptions

        func run() async throws {
            resource.print(try await options.client().request(.post, resource.path("resume")).body, options)
        }
    }
}
