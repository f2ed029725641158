import ClusterState
import FoundationEssentials
import Raft
import SwiftProtobuf
import Testing

extension Cluster {
    static func withJournal(settings: Settings = Settings(), limits: Limits = .version1) throws -> Cluster {
        try Cluster(nodes: 2, settings: settings, limits: limits, version: ClusterState.journalSince)
    }

    mutating func submitToWorkers(_ id: String, _ change: (inout TaskSpec) -> Void = { _ in }) throws {
        try submit(id) {
            $0.steps[0].queue = "q"
            change(&$0)
        }
    }

    /// Claims with protocol 2.
    mutating func lease() throws -> StepHolder {
        let holder = try claim { $0.isProtocolTwo = true }
        return try #require(holder)
    }

    mutating func fail(_ holder: StepHolder) throws {
        try report(holder, .failed) { $0.finish = .failed }
    }

    @discardableResult
    mutating func save(
        _ name: String, _ content: CheckpointContentCode, call: String = "", by holder: StepHolder
    ) throws -> Applied {
        var command = CheckpointSaved()
        command.holder = holder
        command.name = name
        command.details.contentCode = content
        command.details.call = call
        if content != .pending { command.value = Payload(bytes: "{}".utf8) }
        return try request(.checkpointSaved(command))
    }

    @discardableResult
    mutating func resume(_ id: String, from: String = "", _ change: (inout ExecuteTask) -> Void = { _ in }) throws
        -> Applied
    {
        var command = ExecuteTask()
        command.taskID = id
        command.requestedBy = "olga"
        command.resumption.from = from
        change(&command)
        return try request(.executeTask(command))
    }

    func names(of id: String, step: UInt32 = 0) -> [String] { state.checkpoints(of: key(id), step: step).map(\.name) }

    func history(of id: String) -> [NoteCode] { state.notes(of: key(id)).map(\.note.code) }
}
