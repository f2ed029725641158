import ArgumentParser
import JSON

struct TeamsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "teams", abstract: "List teams with their members.",
        discussion: "Set a user's teams with `amas users change NAME --team TEAM`.")
    @OptionGroup var options: ClientOptions

    func run() async throws { try await options.printList("teams", columns: ["name", "members"]) }
}

/// The team of a new object.
struct TeamOption: ParsableArguments {
    @Option(name: .long, help: "Team that it belongs to, or '' for none (default: your team, if you have exactly one).")
    var team: String?

    func add(to members: inout [String: JSONValue]) {
        if let team { members["team"] = team.isEmpty ? JSONValue.null : .string(team) }
    }
}
