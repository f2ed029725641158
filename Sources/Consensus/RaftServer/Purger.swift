import Logging
import Raft
import WriteAheadLog

/// Performs the steps of a purge on the threads that own the files. `PurgeSchedule` decides when.
///
/// Only the log on disk is compacted. Raft keeps its entries in memory, so a lagging member needs no snapshot because of
/// a purge.
struct Purger: Sendable {
    enum Report: Sendable {
        case segmentStarted(after: LogIndex)
        case finished
        case failed(reason: String)
    }

    let store: SnapshotStore
    let writer: LogWriter
    let receiver: SnapshotReceiver
    /// The last entry that the log had when the process started.
    let recoveredIndex: LogIndex

    /// This file has the entry that the last finished purge has covered. Its loss only causes another purge.
    private var progressPath: String { "\(store.folder)/purged" }

    func readProgress() -> LogIndex {
        let bytes = try? SnapshotFile(reading: progressPath).read(at: 0, count: MemoryLayout<UInt64>.size)
        return bytes.map { LogIndex($0[...].littleEndian(at: 0)) } ?? .zero
    }

    /// Also drops an abandoned snapshot transfer, whose files may have deleted content too.
    func startSegment(applied: LogIndex, report: @escaping @Sendable (Report) -> Void) {
        receiver.discardTransfer(through: applied) { [writer] in
            writer.enqueue(
                .startSegment { last in
                    report(last.map { .segmentStarted(after: $0) } ?? .failed(reason: "no spare log segment is ready"))
                })
            writer.flush()
        }
    }

    /// Removes what `snapshot`, which is in force, does not need. Blocks on the disk, on the thread that wrote it.
    func removeFiles(
        before snapshot: SnapshotStore.Stored, covering: LogIndex, report: @escaping @Sendable (Report) -> Void
    ) {
        let position = snapshot.descriptor.position
        do {
            guard try store.payloads.purge(keeping: snapshot.manifest, of: position.index.rawValue) else {
                return report(.failed(reason: "a newer snapshot is being received"))
            }
            try SnapshotFile.syncFolder(store.folder)
        } catch {
            return report(.failed(reason: "\(error)"))
        }
        writer.enqueue(.compact(position, snapshot: position))
        writer.enqueue(
            .call { [progressPath] in
                var bytes: [UInt8] = []
                bytes.appendLittleEndian(covering.rawValue)
                try? SnapshotFile(creating: progressPath).write(bytes[...])
                report(.finished)
            })
        writer.flush()
    }
}
