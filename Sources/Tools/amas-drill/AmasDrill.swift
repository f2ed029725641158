import ArgumentParser

/// Breaks a real cluster on purpose, under load, and reports what that cost.
///
/// `Definition` reads drill files. `Running` has `Faults` injected into a `Cluster` while `Load` records every request.
/// `Analysis` turns these records into figures and a verdict, without any I/O, and `Reports` shows them.
@main
struct AmasDrill: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "amas-drill", abstract: "Injects faults into a cluster under load and reports their impact.",
        discussion: "Start with: amas-drill run chaos/suites/smoke.yaml. docs/drills.md explains the results.",
        subcommands: [
            ListCommand.self, DescribeCommand.self, RunCommand.self, ReportCommand.self, CompareCommand.self,
            WorkerCommand.self,
        ])
}
