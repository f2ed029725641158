import AgentRuntime
import ArgumentParser
import Node

/// What a node starts for its agents' tools. Of no use to anybody else.
struct WorkerCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "worker", abstract: "Run tools for the node that started this process.", shouldDisplay: false)

    @Option var cpuSeconds: UInt32 = WorkerLimits().processorSeconds
    @Option var memoryBytes: UInt = WorkerLimits().memoryBytes

    func run() throws {
        var limits = WorkerLimits()
        (limits.processorSeconds, limits.memoryBytes) = (cpuSeconds, memoryBytes)
        ToolWorker.serve(limits: limits) { try ToolSettings($0).worker() }
    }
}
