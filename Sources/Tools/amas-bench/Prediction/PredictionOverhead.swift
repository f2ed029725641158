import AgentRuntime
import ArgumentParser
import ClusterState
import Egress
import FoundationEssentials
import Learning
import Orchestration
import Raft
import SwiftProtobuf

/// The CPU time that selection and prediction add to a submit, with trained models.
struct PredictionOverhead: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "prediction-overhead", abstract: "Measures the CPU time that prediction adds to a submit.")
    @Option(help: "Seconds per measurement.") var seconds: Int = 1
    @Option(help: "Repetitions of each measurement; medians are printed.") var rounds: Int = 3

    private static let taskType: TaskType = "review"
    private static let agents: [AgentID] = ["first_reviewer", "second_reviewer", "third_reviewer"]
    private static let users: [String] = (0..<20).map { "user-\($0)" }

    func run() throws {
        let (state, learner) = (try Self.trainedState(), Learner())
        learner.advance(to: state)
        try measure("prediction_submit_overhead", among: 1, state, learner)
        try measure("prediction_submit_overhead_learned_3", among: 3, state, learner)
    }

    /// Follows `TaskDraft.read` in the API module.
    private func measure(_ name: String, among count: Int, _ state: ClusterState, _ learner: Learner) throws {
        let candidates = try Self.candidates(count, in: state)
        var (random, spec) = (SeededRandom(seed: 1), TaskSpec())
        (spec.taskType, spec.priority, spec.steps) = (Self.taskType.rawValue, 5, [PlanStep()])
        let microseconds: [Double] = try (0..<rounds).map { _ in
            let start = Report.processorSeconds
            var (submits, used) = (0, 0.0)
            while used < Double(seconds) {
                for index in 0..<1_000 {
                    let learned = learner.current
                    spec.createdBy = Self.users[index % Self.users.count]
                    spec.conditions = TaskConditions(state, providers: [])
                    spec.conditions.inputBytes = random.next() % 100_000
                    let ranking = learned.ranking(of: candidates.able, for: spec)
                    let selection =
                        count == 1
                        ? Selection(firstOf: candidates)
                        : Selection(among: candidates, ranking: ranking, health: learned.health, seed: random.next())
                    spec.steps[0].agent = selection.agent.rawValue
                    let prediction = Prediction(spec, ranking: ranking, learned: learned)
                    guard prediction.confidence > 0, count == 1 || selection.policy == .learned else {
                        throw BenchmarkFailure(description: "the trained models are not in use: \(prediction.risks)")
                    }
                }
                (submits, used) = (submits + 1_000, Report.processorSeconds - start)
            }
            return used * 1e6 / Double(submits)
        }
        try Figure(name, microseconds.median { $0 }, "µs").print()
    }

    private static func candidates(_ count: Int, in state: ClusterState) throws -> Candidates {
        let declarations: [AgentDeclaration] = agents.prefix(count).map {
            AgentDeclaration(
                id: $0, name: $0.rawValue, description: "", taskTypes: [taskType], tools: [], prompt: "", target: [],
                parameters: [], needsOneOf: [])
        }
        let known = KnownAgents(AgentCatalog(declarations), in: state, tenant: "default")
        let workspace = try Workspace(roots: [FileManager.default.currentDirectoryPath])
        guard let candidates = Candidates(for: taskType, input: AgentInput(), among: known, workspace, EgressPolicy()),
            candidates.able.count == count
        else { throw BenchmarkFailure(description: "fewer than \(count) agents accept the task") }
        return candidates
    }

    /// A state whose checkpoint has results and feedback from every user for every agent.
    private static func trainedState() throws -> ClusterState {
        var (models, random) = (Models(), SeededRandom(seed: 1))
        for index in 0..<6_000 {
            var features = Features(
                taskType: taskType.rawValue, agent: agents[index % agents.count].rawValue,
                user: users[index % users.count])
            features.inputBytes = random.uniform() * 100_000
            var result = StepResult(succeeded: random.uniform() < 0.9, seconds: 1 + random.uniform())
            (result.costUSD, result.quality) = (0.01 * random.uniform(), 0.9)
            models.learn(features, result)
            if index % 7 == 0 { models.learn(feedback: 0.8, replacing: nil, on: features) }
        }
        var (creation, checkpoint, state) = (ClusterCreated(), ModelCheckpoint(), ClusterState())
        (creation.clusterID, creation.generation) = ("bench", 1)
        creation.machineVersion = ClusterState.supportedMachineVersion
        (checkpoint.generation, checkpoint.models) = (1, Data(models.encoded))
        for command in [Command(.clusterCreated(creation)), Command(.modelCheckpoint(checkpoint))] {
            let entry = try Envelope(command: command, session: nil, sequence: 0, floor: 0, tenant: "default").encoded()
            _ = try state.apply(index: state.index.next, term: state.term, entry: entry[...])
        }
        return state
    }
}
