import ClusterState
import Logging
import Raft
import RaftServer
public import Storage
import SwiftProtobuf
import Synchronization
import Threads

/// Notes in the data directory that this node writes to PostgreSQL while the leader may not expect it: before its first
/// report, or while it is cut off. After a crash, the next boot passes the note on.
public final class SavedWriteReports: Sendable {
    /// Shorter than the silence after which the leader closes a node's report.
    private static let longestSilence = Duration.milliseconds(500)

    private struct State {
        var hasSavedOwn = false
        var hasPublishedEarlier = false
    }

    private let cluster: Cluster
    private let file: PendingFile<DocumentsChanged>
    private let thread = BlockingThreads(name: "amas-writes", threads: 1, waiting: 65_536)
    private let state = Mutex(State())

    public init(cluster: Cluster) {
        self.cluster = cluster
        file = PendingFile(directory: "\(cluster.configuration.server.folder)/writes")
    }

    /// Call it before each write.
    public func saveIfUnexpected(_ writer: DirectWriter) async throws(StorageError) {
        guard !state.withLock({ $0.hasSavedOwn }), !isExpected(writer) else { return }
        try await writer.observeTimeline()
        let own = cluster.report(of: writer).change
        await updateFile(hasOwn: true) { saved in saved.filter { $0.id != own.id } + [own] }
    }

    /// Reopens the reports that earlier boots have saved, and empties the file once the leader knows all of it.
    func publish(beside writer: DirectWriter) async {
        guard state.withLock({ $0.hasSavedOwn || !$0.hasPublishedEarlier }), cluster.hasRecovered, isExpected(writer),
            let saved = await thread.run({ [self] () -> [DocumentChange]? in read() })
        else { return }
        for change in saved where change.id != writer.report.writer {
            let update = WriteReport.reopening(change, in: cluster.state, tenant: Cluster.defaultTenant)
            guard let update else { continue }
            guard (try? await cluster.propose(.documentsChanged(update))) != nil else { return }
        }
        guard isExpected(writer) else { return }
        if !saved.isEmpty { await updateFile(hasOwn: false) { _ in [] } }
        state.withLock { $0 = State(hasSavedOwn: false, hasPublishedEarlier: true) }
    }

    private func isExpected(_ writer: DirectWriter) -> Bool {
        guard let silence = cluster.contact.silence(), silence < Self.longestSilence else { return false }
        return writer.publishedReport?.isOpen == true
    }

    /// A full disk must not stop the writes to PostgreSQL, so a failure is only logged.
    private func updateFile(hasOwn: Bool, _ update: @escaping @Sendable ([DocumentChange]) -> [DocumentChange]) async {
        _ = await thread.run { [self] () -> Void? in
            var content = DocumentsChanged()
            content.changes = update(read())
            do {
                try file.write(content)
            } catch {
                log(error)
            }
            state.withLock { $0.hasSavedOwn = hasOwn }
            return ()
        }
    }

    private func read() -> [DocumentChange] {
        do {
            return try file.read().changes
        } catch {
            log(error)
            return []
        }
    }

    private func log(_ error: any Error) {
        cluster.logger.error(
            "cannot use the saved write reports; a loss of this node's last writes to PostgreSQL may go unnoticed",
            metadata: ["directory": "\(file.directory)", "error": "\(error)"])
    }
}

extension Cluster {
    /// The writer's report with this node's identity.
    func report(of writer: DirectWriter) -> WriteReport {
        var report = writer.report
        report.node = identity.node.rawValue
        report.boot = identity.boot.rawValue
        return report
    }
}
