import ClusterState
import Storage
import SwiftProtobuf

extension LoggedState {
    /// Acts of a few people, each an entry of the log.
    mutating func act(_ count: Int) throws {
        for number in 0..<count {
            try propose(
                .audited(
                    .with {
                        $0.acts = [
                            .with {
                                $0.actor = ["alice", "bob", "çédille"][number % 3]
                                $0.action = number % 2 == 0 ? "user.login" : "audit.export"
                                $0.resource = "thing/\(number)"
                                $0.resultCode = number % 5 == 0 ? .refused : .done
                                $0.details = number % 4 == 0 ? "a \"quoted\" \\ word\n" : ""
                            }
                        ]
                    }))
        }
    }
}

extension Database {
    var audit: AuditQueries { AuditQueries(pool: pool, limits: StorageLimits().patient) }
    var events: EventQueries { EventQueries(pool: pool, limits: StorageLimits().patient) }

    /// Writes the history as a projector does, and tells the state.
    @discardableResult
    func projectHistory(
        _ log: inout LoggedState, limits: StorageLimits = StorageLimits()
    ) async throws -> [HistoryBatch] {
        guard let cluster = ClusterIdentity(log.state) else { return [] }
        let watermark = try await projection.watermark(of: cluster)
        var mark = try await projection.historyMark(in: log.state)
        var batches: [HistoryBatch] = []
        while true {
            let batch = HistoryBatch(after: mark, of: log.state, through: log.state.index, limits: limits)
            mark = batch.end
            if !batch.isEmpty {
                let written = try await projection.write([], of: log.state, after: watermark, history: batch)
                batches.append(batch)
                try log.propose(.persisted(written.persisted))
            }
            if !batch.isFull { return batches }
        }
    }
}
