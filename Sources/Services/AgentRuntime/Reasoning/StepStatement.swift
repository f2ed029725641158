import AnalysisKit

/// What one step of a task has to say, or several alike: a summary, or why they failed.
public struct StepStatement: Sendable, Hashable {
    /// Their names, in a plan's order.
    public private(set) var steps: [String]
    public let words: String

    /// How many steps are named when several say the same.
    private static let namedSteps = 5

    /// One statement for all steps with the same words, in the order in which they were first said.
    public static func grouped(_ said: [(step: String, words: String)]) -> [StepStatement] {
        var statements: [StepStatement] = []
        var places: [String: Int] = [:]
        for (step, words) in said {
            if let place = places[words] {
                statements[place].steps.append(step)
            } else {
                places[words] = statements.count
                statements.append(StepStatement(steps: [step], words: words))
            }
        }
        return statements
    }

    /// `read`, or `3 steps (read, weigh, write)`.
    public var speaker: String {
        guard steps.count > 1 else { return steps.first ?? "" }
        let rest = steps.count - Self.namedSteps
        let names = steps.prefix(Self.namedSteps).joined(separator: ", ")
        return "\(count) (\(names)\(rest > 0 ? " and \(Grouped.count(rest)) more" : ""))"
    }

    /// The words, and how many steps have said them if it was not one.
    public var sentence: String { steps.count > 1 ? "\(count): \(words)" : words }

    private var count: String { Grouped.many(steps.count, "step") }
}
