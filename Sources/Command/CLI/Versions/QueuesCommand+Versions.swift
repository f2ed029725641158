import ArgumentParser
import Egress
import FoundationEssentials
import JSON

extension QueuesCommand {
    struct Versions: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List a queue's versions with their workers and steps, and which workers can be stopped.")
        @Argument(help: "Queue name.") var queue: String
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let response = try await options.client().request(.get, "/api/v1/queues/\(queue.percentEncoded)/versions")
            VersionList(document: response.body).print(options.output)
        }
    }

    struct Deploy: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Send a queue's new steps to the workers of one version.",
            discussion: "Steps that have started stay with their version; amas task move changes that.")
        @Argument(help: "Queue name.") var queue: String
        @Argument(help: ArgumentHelp("The workers' version.", valueName: "worker-version")) var workerVersion: String
        @Option(help: "Share of the new steps (1 to 100). The current version keeps the rest.") var percent = 100
        @Flag(help: "Deploy even if the version has no worker.") var force = false
        @OptionGroup var options: ClientOptions

        func validate() throws {
            guard (1...100).contains(percent) else { throw ValidationError("--percent must be from 1 to 100") }
        }

        func run() async throws {
            let response = try await options.client().request(
                .put, "/api/v1/queues/\(queue.percentEncoded)/deployment",
                body: ["version": .string(workerVersion), "percent": .integer(Int64(percent)), "force": .bool(force)])
            VersionList(document: response.body).print(options.output)
        }
    }

    struct Rollback: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "End a queue's canary, or else deploy its previous version.")
        @Argument(help: "Queue name.") var queue: String
        @Flag(help: "Roll back even if that version has no worker.") var force = false
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let response = try await options.client().request(
                .post, "/api/v1/queues/\(queue.percentEncoded)/rollback", body: ["force": .bool(force)],
                headers: [HTTPHeader("idempotency-key", UUID().uuidString)])
            VersionList(document: response.body).print(options.output)
        }
    }

    struct Undeploy: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Send a queue's new steps to any worker again.")
        @Argument(help: "Queue name.") var queue: String
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let path = "/api/v1/queues/\(queue.percentEncoded)/deployment"
            VersionList(document: try await options.client().request(.delete, path).body).print(options.output)
        }
    }
}
