import ClusterState
import JSON
import Node
import Raft

/// What a backup holds, for people and scripts.
struct BackupSummary {
    let state: ClusterState

    private var clusterID: String { state.clusterID ?? "" }
    private var lastEntry: String { UTCTime.text(Int(state.wallTimeMicroseconds / 1_000_000)) }
    private var tasks: Int { state.counts.total }

    func text(_ format: OutputFormat, file: String) -> String {
        switch format {
        case .table: table(file: file)
        case .json: String(decoding: json(file: file), as: UTF8.self)
        }
    }

    private func table(file: String) -> String {
        Terminal.table([
            ["file", file],
            ["cluster", "\(clusterID), generation \(state.generation), machine version \(state.machineVersion)"],
            ["last entry", "\(state.index), written at \(lastEntry)"],
            ["revision", "\(state.revision)"],
            ["state hash", "\(state.hash)"],
            ["holds", "\(tasks) tasks, \(state.payloadCount) payloads"],
            [
                "PostgreSQL",
                "needs projection.revision >= \(state.projectedThrough): any dump started after this backup",
            ],
        ])
    }

    private func json(file: String) -> [UInt8] {
        JSONWriter.document {
            $0.object { json in
                json.field("file", file)
                json.field("cluster_id", clusterID)
                json.field("generation", state.generation)
                json.field("machine_version", state.machineVersion)
                json.field("index", state.index.rawValue)
                json.field("revision", state.revision.rawValue)
                json.field("last_entry_at", lastEntry)
                json.field("state_hash", state.hash.description)
                json.field("tasks", tasks)
                json.field("payloads", state.payloadCount)
                json.field("postgres_revision", state.projectedThrough.rawValue)
            }
        }
    }
}
