import ArgumentParser
import Egress
import JSON
import Node
import Orchestration

struct KeyringCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "keyring", abstract: "Rotate the keys that encrypt secrets, large checkpoints and resume data.",
        discussion: """
            To rotate, append a new key to the keyring file on every node, and then move it to the first line on every \
            node. Run reseal, and remove the old key once list reports it as unused. Keep a copy of the old key for as \
            long as you keep backups from before the reseal.
            """, subcommands: [List.self, Reseal.self])
    private static let path = "/api/v1/keyring"
    private static let kinds = SealedKind.allCases.map(\.rawValue)

    /// `Prefer` makes the load balancer wait for a node that scans large stores or copies a large value.
    private static func request(
        _ method: HTTPMethod, _ path: String, body: JSONValue? = nil, with client: ClusterClient
    ) async throws -> JSONValue {
        try await client.request(
            method, path, body: body, headers: [HTTPHeader("Prefer", "wait=60")],
            patience: max(client.timeout, .seconds(70))
        ).body
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the keys, and count what each one seals.",
            discussion: """
                Only a key with the status unused can be removed. Exits with 1 if a node or a store could not be \
                checked, or if a node lacks a key that is in use.
                """)
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let body = try await KeyringCommand.request(.get, KeyringCommand.path, with: options.client())
            let keys = body["keys"]?.arrayValue ?? []
            if options.output == .table {
                printTable(keys, unsealed: body["unsealed"])
            } else {
                TaskPrinting.printJSON(body)
            }
            let missing = keys.filter { $0["status"]?.stringValue == KeyringReport.Status.missing.rawValue }.map {
                "the key \(TaskPrinting.plain($0["key_id"])) seals values; add it to the keyring file of every node"
            }
            let unchecked = (body["unchecked"]?.arrayValue ?? []).map {
                "the counts may be too low: \(TaskPrinting.plain($0))"
            }
            guard missing.isEmpty, unchecked.isEmpty else {
                throw CommandFailure(code: .failed, message: (missing + unchecked).joined(separator: "\n"))
            }
        }

        private func printTable(_ keys: [JSONValue], unsealed: JSONValue?) {
            func cells(_ counts: JSONValue?) -> [String] {
                KeyringCommand.kinds.map { TaskPrinting.plain(counts?[$0]) }
            }
            let header = ["KEY", "STATUS"] + KeyringCommand.kinds.map { $0.uppercased().replacing("_", with: " ") }
            var rows = keys.map {
                [TaskPrinting.plain($0["key_id"]), TaskPrinting.plain($0["status"])] + cells($0["seals"])
            }
            if cells(unsealed).contains(where: { $0 != "0" }) {
                rows.append(["none", "unencrypted"] + cells(unsealed))
            }
            Terminal.output(Terminal.table([header] + rows))
            if keys.contains(where: { $0["status"]?.stringValue == KeyringReport.Status.unused.rawValue }) {
                Terminal.output("\nAn old key that is unused can be removed. Keep a copy for older backups.")
            }
        }
    }

    struct Reseal: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Seal all stored values again with the first key.",
            discussion: """
                Every node must be running, with the same keyring file. Tasks keep running, and the command can be \
                interrupted and repeated. Exits with 1 if a value could not be resealed.
                """)
        @OptionGroup var options: ClientOptions

        func run() async throws {
            let client = try options.client()
            var resealed: [String: Int64] = [:]
            var failures: [JSONValue] = []
            var request: JSONValue = [:]
            while true {
                let pass = try await KeyringCommand.request(
                    .post, "\(KeyringCommand.path)/reseal", body: request, with: client)
                for kind in KeyringCommand.kinds {
                    resealed[kind, default: 0] += pass["resealed"]?[kind]?.integerValue ?? 0
                }
                // A task that two passes share can fail in both.
                let previous = failures.last
                failures += (pass["failures"]?.arrayValue ?? []).filter { $0 != previous }
                guard let cursor = pass["next_cursor"]?.stringValue else {
                    return try finish(keyID: TaskPrinting.plain(pass["key_id"]), resealed, failures)
                }
                request = ["cursor": .string(cursor)]
            }
        }

        private func finish(keyID: String, _ resealed: [String: Int64], _ failures: [JSONValue]) throws {
            if options.output == .table {
                let counts = KeyringCommand.kinds.map { "\($0.replacing("_", with: " ")): \(resealed[$0] ?? 0)" }
                Terminal.output("resealed with \(keyID): \(counts.joined(separator: ", "))")
                Terminal.output("Run amas keyring list before you remove a key.")
            } else {
                TaskPrinting.printJSON([
                    "key_id": .string(keyID), "failures": .array(failures),
                    "resealed": JSONValue(members: resealed.mapValues(JSONValue.integer)),
                ])
            }
            guard !failures.isEmpty else { return }
            let lines = failures.map { failure in
                let kind = TaskPrinting.plain(failure["kind"])
                let name = TaskPrinting.plain(failure["name"])
                return "not resealed: \(name) (\(kind)): \(TaskPrinting.plain(failure["reason"]))"
            }
            throw CommandFailure(code: .failed, message: lines.joined(separator: "\n"))
        }
    }
}
