import JSON
import Node

/// Prints and counts the outcomes of a command that acts on many tasks.
struct TaskOutcomes {
    private let verb: String
    private let participle: String
    private let output: OutputFormat
    private(set) var succeeded = 0
    private var skipped = 0

    /// - Parameter participle: also the name of the JSON field that says whether the action succeeded.
    init(verb: String, participle: String, output: OutputFormat) {
        self.verb = verb
        self.participle = participle
        self.output = output
    }

    mutating func succeed(_ id: String) {
        succeeded += 1
        report(id, problem: nil)
    }

    /// Reports a task that no longer needs the action. It does not change the exit code.
    mutating func skip(_ id: String, because failure: CommandFailure) {
        skipped += 1
        report(id, problem: failure.message)
    }

    func fail(_ id: String, with failure: CommandFailure) {
        report(id, problem: failure.message)
    }

    /// - Throws: if one of the selected tasks has failed or was not tried.
    func finish(selected: Int) throws(CommandFailure) {
        let summary = "\(participle) \(succeeded) of \(selected) tasks"
        guard succeeded + skipped == selected else { throw CommandFailure(code: .failed, message: summary) }
        if selected != 1 { Terminal.error(summary) }
    }

    private func report(_ id: String, problem: String?) {
        if output == .json {
            var outcome: [String: JSONValue] = ["task_id": .string(id), participle: .bool(problem == nil)]
            if let problem { outcome["error"] = .string(problem) }
            TaskPrinting.printJSON(JSONValue(members: outcome))
        } else if let problem {
            Terminal.error("cannot \(verb) \(id): \(problem)")
        } else {
            Terminal.output("\(participle) \(id)")
        }
    }
}

extension CommandFailure {
    /// Whether each further request would wait for the same unavailable cluster.
    var isOutage: Bool { code == .noQuorum || code == .timeout }
}
