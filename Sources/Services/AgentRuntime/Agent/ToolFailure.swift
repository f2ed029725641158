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

    private static let listedTools = 3

    /// The tools' names, or their number if the names would bury the reason.
    var names: String {
        tools.count > Self.listedTools ? "\(tools.count) tools" : tools.map(\.rawValue).joined(separator: ", ")
    }

    /// The error of a failed step. A reason that several tools share is about the input, so they are not named.
    public var message: String { tools.count == 1 ? "\(names): \(reason)" : reason }

    /// For the notes of a report.
    var sentence: String { "\(tools.count == 1 ? "The tool " : "")\(names) failed: \(reason)." }
}
