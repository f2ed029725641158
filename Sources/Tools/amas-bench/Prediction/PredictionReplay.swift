import ArgumentParser
import Learning

/// Runs the learners over a workload, predicting each row before learning from it. `cluster/benchmarks/prediction/replay.py`
/// supplies the rows and scores the output.
struct PredictionReplay: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "prediction-replay", abstract: "Runs the learners over the rows on standard input.",
        discussion: """
            Input: type tenant complexity priority load tokens nparams logged_agent seconds, then 0 or 1 for each agent's outcome.
            Output: success probability and p90 duration of the logged agent, and the selected agent.
            """)
    @Option(help: "Seed of Thompson sampling.") var seed: UInt64 = 1

    func run() throws {
        // Separate models: one learns from the logged agents, the other only from its own selections.
        var (predictor, selector, random) = (Models(), Models(), SeededRandom(seed: seed))
        while let line = readLine() {
            let row = try Row(line)
            let logged = row.features(agent: row.loggedAgent)
            let estimate = predictor.estimate(logged)
            predictor.learn(logged, StepResult(succeeded: row.outcomes[row.loggedAgent], seconds: row.seconds))

            let ranking = Ranking(row.outcomes.indices.map { selector.estimate(row.features(agent: $0)) })
            let selected = ranking.choose(seed: random.next()).index
            // Without a deadline the duration does not affect selection.
            selector.learn(row.features(agent: selected), StepResult(succeeded: row.outcomes[selected], seconds: 1))
            print(estimate.success, estimate.seconds.p90, selected)
        }
    }

    private struct Row {
        private static let bytesPerToken: Double = 4

        private var task: Features
        let loggedAgent: Int
        let seconds: Double
        let outcomes: [Bool]

        init(_ line: String) throws {
            let fields = line.split(separator: " ")
            let numbers: [Double] = fields.compactMap { Double($0) }
            guard numbers.count == fields.count, fields.count > 9, let agent = Int(fields[7]),
                (0..<fields.count - 9).contains(agent)
            else { throw BenchmarkFailure(description: "invalid row: \(line)") }
            task = Features(taskType: "t\(fields[0])", agent: "", user: "u\(fields[1])")
            (task.complexity, task.priority, task.load) = (numbers[2], numbers[3], numbers[4])
            (task.inputBytes, task.planSteps) = (numbers[5] * Self.bytesPerToken, max(1, numbers[6]))
            (loggedAgent, seconds, outcomes) = (agent, numbers[8], numbers[9...].map { $0 == 1 })
        }

        func features(agent: Int) -> Features {
            var features = task
            features.agent = "a\(agent)"
            return features
        }
    }
}
