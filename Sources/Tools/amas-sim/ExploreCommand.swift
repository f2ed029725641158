import ArgumentParser
import RaftSimulation

struct ExploreCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "explore", abstract: "Explores every event order of three nodes, within bounds.",
        discussion: """
            Without bounds it runs several small exhaustive searches. A search that reaches the state limit \
            fails and reports the number of unexplored states.
            """)

    @Flag(help: "Start with node 1 as leader and all nodes up to date (default: new nodes).")
    var settled = false

    @Option(help: "Total election timeouts across all nodes.")
    var timeouts: Int?

    @Option(help: "Number of proposed commands.")
    var proposals: Int?

    @Option(help: "Total crashes across all nodes.")
    var crashes: Int?

    @Option(help: "Maximum states per search.")
    var states = 10_000_000

    @Option(help: "A known bug to enable; requires a mutant build.")
    var mutant: String?

    var searches: [ExplorationBounds] {
        let isBounded = settled || timeouts != nil || proposals != nil || crashes != nil
        guard isBounded else { return ExplorationBounds.standard }
        let bounds = ExplorationBounds(
            isSettled: settled, timeouts: timeouts ?? 0, proposals: proposals ?? 0, crashes: crashes ?? 0)
        return [bounds]
    }

    func validate() throws {
        guard states > 0 else { throw ValidationError("--states must be positive.") }
        for bounds in searches {
            guard bounds.timeouts >= 0, bounds.proposals >= 0, bounds.crashes >= 0 else {
                throw ValidationError("--timeouts, --proposals and --crashes must not be negative.")
            }
            guard bounds.timeouts > 0 || bounds.isSettled && bounds.proposals > 0 else {
                throw ValidationError("The search needs a timeout, or a proposal to a settled cluster.")
            }
        }
    }

    func run() throws {
        if let mutant { try Simulation.requireBroughtBack(mutant) }
        var isWhole = true
        for var bounds in searches {
            bounds.states = states
            let report = Exploration.run(bounds)
            Terminal.print("\(bounds): \(report.summary)")
            if !report.isComplete { isWhole = false }
        }
        guard isWhole else { throw ExitCode(1) }
    }
}

extension Exploration.Report {
    var summary: String {
        let extent = "\(states) states, \(depth) events deep"
        if let violation {
            return (["\(extent), VIOLATION \(violation)"] + way.map { "  \($0)" }).joined(separator: "\n")
        }
        return isComplete
            ? "\(extent), exhaustive"
            : "INCOMPLETE after \(extent): the successors of \(left) states were not explored"
    }
}
