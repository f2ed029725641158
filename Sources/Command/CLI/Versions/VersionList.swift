import JSON

/// Prints a queue's deployment and its versions.
struct VersionList {
    private static let counts = ["workers", "running", "queued", "waiting"]

    let document: JSONValue

    func print(_ format: OutputFormat) {
        guard format == .table else { return TaskPrinting.printJSON(document) }
        let header = ["VERSION", "NEW_STEPS"] + Self.counts.map { $0.uppercased() } + ["NOTE"]
        let rows = (document["versions"]?.arrayValue ?? []).map { row(of: $0) }
        Terminal.output(Terminal.table([header] + rows))
        if document["current"]?.stringValue == nil {
            Terminal.error("No version is deployed, so new steps go to any worker.")
        }
    }

    private func row(of version: JSONValue) -> [String] {
        let name = version["version"]?.stringValue
        let share = version["percent"]?.integerValue.map { "\($0)%" } ?? "-"
        let notes = [name.flatMap { role(of: $0) }, Self.advice(for: version)].compactMap { $0 }
        let counts = Self.counts.map { TaskPrinting.plain(version[$0]) }
        return [name ?? "(none)", share] + counts + [notes.joined(separator: "; ")]
    }

    private func role(of name: String) -> String? {
        if document["canary"]?["version"]?.stringValue == name { return "canary" }
        return ["current", "previous"].first { document[$0]?.stringValue == name }
    }

    private static func advice(for version: JSONValue) -> String? {
        let canStop = version["can_stop"]?.boolValue == true
        if version["workers"]?.integerValue != 0 {
            return canStop ? "its workers can be stopped" : "keep its workers"
        }
        // Workers of any version can take the steps that have none.
        return canStop || version["version"]?.stringValue == nil ? nil : "needs a worker"
    }
}
