/// Why tools failed: what stops one of them often stops others, too.
public struct ToolFailure: Sendable, Hashable {
    /// Those that it stopped, in the order in which they ran.
    public var tools: [ToolName]
    /// Without a full stop.
    public var reason: String

    /// Each reason once, in the order in which they came up.
    public static func among(_ runs: [ToolRun]) -> [ToolFailure] {
        var failures: [ToolFailure] = []
        for run in runs where !run.ok {
            let reason = (run.error ?? "no reason given").withoutFullStop
            if let known = failures.firstIndex(where: { $0.reason == reason }) {
                if !failures[known].tools.contains(run.name) { failures[known].tools.append(run.name) }
            } else {
                failures.append(ToolFailure(tools: [run.name], reason: reason))
            }
        }
        return failures
    }

    /// The tools' names, as they stand in a sentence.
    public var names: String { tools.map(\.rawValue).joined(separator: ", ") }

    /// For the notes of a report.
    var sentence: String { "The \(tools.count == 1 ? "tool" : "tools") \(names) failed: \(reason)." }
}
