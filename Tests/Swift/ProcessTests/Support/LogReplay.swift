import ClusterState
import FoundationEssentials
import Raft
import WriteAheadLog

@testable import RaftServer

/// What a node's log says happened, found by applying it once more to an empty state.
struct LogReplay {
    struct DurableEvent: Hashable {
        var offset: String
        var name: String
        var task: String

        /// The channel `tasks` carries what happens to tasks, not what happens within them.
        var isOfTasksChannel: Bool { name.hasPrefix("task_") }
    }

    private(set) var state = ClusterState()
    private(set) var events: [DurableEvent] = []
    /// The state's hash after each entry.
    private(set) var hashes: [UInt64: StateHash] = [:]
    /// How often each task went from living to ended.
    private(set) var endings: [String: Int] = [:]
    /// How often each task was begun.
    private(set) var starts: [String: Int] = [:]
    /// How often each step was completed, by task and step.
    private(set) var completions: [String: Int] = [:]
    /// Tasks that were begun again behind steps that they had.
    private(set) var resumed: Set<String> = []
    /// Commands about an assignment that its task no longer had.
    private(set) var fenced = 0
    /// Commands that came more than once; they acted once.
    private(set) var duplicates = 0
    /// Commands of a run of a node that the cluster had already given up.
    private(set) var ofEndedSessions = 0
    private var tasksWithCompletedSteps: Set<String> = []

    init(_ entries: [Entry]) throws {
        var ended: Set<String> = []
        for entry in entries {
            let (index, term) = (entry.index, entry.term)
            let applied: Applied =
                switch entry.kind {
                case .command: try state.apply(index: index, term: term, entry: entry.data)
                case .noop, .configuration: state.applyInternal(index: index, term: term)
                }
            hashes[index.rawValue] = applied.hash
            if applied.isDuplicate { duplicates += 1 }
            switch applied.outcome {
            case .rejected(.fenced): fenced += 1
            case .rejected(.sessionEnded): ofEndedSessions += 1
            default: break
            }
            for event in applied.events {
                events.append(
                    DurableEvent(
                        offset: event.offset.description, name: event.kind.name, task: event.record.taskID))
                note(event.record, event.kind)
            }
            for key in Set(applied.changedTasks) {
                guard let task = state.task(key) else { continue }
                if task.status.isTerminal {
                    if ended.insert(key.id).inserted { endings[key.id, default: 0] += 1 }
                } else {
                    ended.remove(key.id)
                }
            }
        }
    }

    private mutating func note(_ event: EventRecord, _ kind: EventKind) {
        switch kind {
        case .taskExecutionStarted:
            starts[event.taskID, default: 0] += 1
            if tasksWithCompletedSteps.contains(event.taskID) { resumed.insert(event.taskID) }
        case .agentCompleted:
            tasksWithCompletedSteps.insert(event.taskID)
            completions["\(event.taskID)/\(event.stepID)", default: 0] += 1
        default: break
        }
    }
}

extension ClusterProcesses {
    /// The log of every node; all of them must be down.
    func logs() throws -> [[Entry]] {
        try nodes.enumerated().map { place, node in
            let folder = "\(self.folder)/nodes/\(node.name)"
            let configuration = try String(contentsOfFile: folder + "/amas.yaml", encoding: .utf8)
            let line = configuration.split(separator: "\n").first { $0.hasPrefix("  id: ") } ?? ""
            let owner = LogOwner(clusterID: String(line.dropFirst(6)), nodeID: UInt64(place + 1), group: 0)
            let opened = try DurableLog.open(
                in: PosixLogStorage(folder: folder + "/data"), owner: owner, whenEmpty: .refuse)
            return try opened.recovered.entries.map { stored in
                let (index, term) = (LogIndex(stored.index), Term(stored.term))
                guard let entry = EntryPayload.decode(stored.payload, index: index, term: term) else {
                    throw NeverHappened(description: "entry \(stored.index) can be read")
                }
                return entry
            }
        }
    }
}
