import AgentRuntime
import ArgumentParser
import Node

/// What a node starts for its agents' tools. Of no use to anybody else.
struct WorkerCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "worker", abstract: "Run tools for the node that started this process.", shouldDisplay: false)

    func run() throws {
        ToolWorker.serve { try ToolSettings($0).worker() }
    }
}
