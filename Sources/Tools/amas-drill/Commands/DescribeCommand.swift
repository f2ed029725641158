import ArgumentParser

struct DescribeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "describe", abstract: "Validates a drill or suite and prints its steps.")

    @Argument(help: "A file, or a name from `amas-drill list`.")
    var drill: String

    func run() throws { print(try Project.find().suite(drill).drills.flatMap(Self.blocks).text) }

    private static func blocks(of drill: Drill) -> [Block] {
        let workload = drill.workload
        let radius = drill.method.map { $0.blastRadius(nodes: drill.nodes) }.max() ?? 0
        let facts = """
            File: \(drill.file)
            Cluster: \(drill.nodes) nodes, at most \(radius) targeted at once; \
            \(drill.facilities.isEmpty ? "also runs with --cluster" : "in a sandbox only").
            Workload: \(workload.rate) requests a second, \(workload.taskPercent) % tasks, \(workload.chatPercent) % chats; \
            timeout \(workload.timeoutSeconds) s, no retries.
            Checks: \((["all gates are zero"] + drill.checks.descriptions).joined(separator: "; ")).
            Rollback: after each step; all nodes must be healthy within \(drill.recoveryLimit.components.seconds) s.
            Rounds: \(drill.rounds). Seed: \(drill.seed).
            """
        return [
            .heading(drill.name), .paragraph(drill.hypothesis), .paragraph(facts),
            .table([["step", "duration", "quiet", "expects", "description"]] + rows(of: drill.method, indent: "")),
        ]
    }

    private static func rows(of steps: [Step], indent: String) -> [[String]] {
        steps.flatMap { step in
            let row = [
                indent + step.label, step.seconds.asSeconds, step.quietSeconds.asSeconds, step.expectation.rawValue,
                type(of: step.fault).summary,
            ]
            return [row] + rows(of: step.during, indent: indent + "  ")
        }
    }
}
