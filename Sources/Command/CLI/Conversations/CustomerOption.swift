import ArgumentParser
import Egress
import JSON

/// The customer of what a command creates.
struct CustomerOption: ParsableArguments {
    @Option(
        name: .customLong("customer"),
        help: ArgumentHelp("The customer whose data this is, for lists, usage and erasure.", valueName: "id"))
    var id: String?

    func label(team: String? = nil) -> CustomerLabel? { id.map { CustomerLabel(id: $0, team: team) } }
}

/// The customer of an upload, so that the customer's erasure includes it.
struct CustomerLabel {
    let id: String
    /// The team whose customer it is. Nil if the caller, or the conversation in the path, is the owner.
    let team: String?

    /// Encoded as `name=value`.
    var query: [String] { ["customer=\(id.percentEncoded)"] + (team.map { ["team=\($0.percentEncoded)"] } ?? []) }
}

extension CustomerLabel {
    /// That of a task's request; nil if it has none.
    init?(task members: [String: JSONValue]) {
        guard let id = members["customer"]?.stringValue else { return nil }
        self.init(id: id, team: members["team"]?.stringValue)
    }
}
