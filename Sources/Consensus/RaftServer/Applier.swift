import Glibc
import Logging
import Raft
import WriteAheadLog

/// The thread that applies committed entries, in order, and takes snapshots of what it applied. Raft bounds what it hands out.
final class Applier<Machine: ReplicatedStateMachine>: Sendable {
    enum Request: Sendable {
        case apply([Entry])
        /// A snapshot that came from the leader, durable and marked in the log.
        case install(SnapshotStore.Stored)
        case purge(Purger.Report)
    }

    struct Callbacks: Sendable {
        var completed: @Sendable ([Completion<Machine.Outcome>]) -> Void
        var applied: @Sendable (LogIndex, _ microseconds: UInt64) -> Void
        var snapshotSaved: @Sendable (SnapshotStore.Stored) -> Void
        var snapshotFailed: @Sendable (SnapshotOperation) -> Void
        var installed: @Sendable (SnapshotDescriptor, _ clusterTimeMicroseconds: UInt64) -> Void
        var halted: @Sendable (StateMachineHalt) -> Void
    }

    private let requests = Mailbox<Request>()
    private let thread: ServerThread

    init(
        machine: Machine, restored: SnapshotDescriptor, crashes: CrashGuard, store: SnapshotStore, purger: Purger,
        limits: ServerLimits, logger: Logger, callbacks: Callbacks
    ) {
        let requests = requests
        thread = ServerThread(name: "amas-apply") {
            var worker = Worker(
                machine: machine, covered: restored, crashes: crashes, store: store, purger: purger, limits: limits,
                logger: logger, callbacks: callbacks, reportPurge: { requests.post(.purge($0)) })
            crashes.watchThisThread()
            while let batch = requests.take(until: worker.nextSnapshotCheck) {
                if batch.isEmpty { worker.snapshotIfDue() }
                for request in Self.merged(batch) {
                    guard worker.run(request) else { return }
                }
            }
            worker.waitForSnapshot()
        }
    }

    /// The request may wait until the next `flush`.
    func enqueue(_ request: Request) {
        requests.postQuietly(request)
    }

    func flush() {
        requests.wake()
    }

    /// Joins consecutive runs of entries, because the state machine publishes its state once per run.
    private static func merged(_ requests: [Request]) -> [Request] {
        guard requests.count > 1 else { return requests }
        var merged: [Request] = []
        var run: [Entry] = []
        for request in requests {
            switch request {
            case .apply(let entries): run.append(contentsOf: entries)
            case .install, .purge:
                if !run.isEmpty { merged.append(.apply(run)) }
                run = []
                merged.append(request)
            }
        }
        if !run.isEmpty { merged.append(.apply(run)) }
        return merged
    }

    /// Applies what is queued, then ends. Blocks.
    func stop() {
        requests.close()
        thread.join()
    }

    private struct Worker {
        let machine: Machine
        /// The membership after the last applied entry, and the position of that entry.
        var covered: SnapshotDescriptor
        var crashes: CrashGuard
        let store: SnapshotStore
        let logger: Logger
        let callbacks: Callbacks
        private var schedule: SnapshotSchedule
        private let purger: Purger
        private let reportPurge: @Sendable (Purger.Report) -> Void
        private var purges: PurgeSchedule
        /// The size of each snapshot that was written, 0 where that failed, and how long it took.
        private let writing = Mailbox<(size: Int, milliseconds: UInt64)>()
        private var isWriting = false

        init(
            machine: Machine, covered: SnapshotDescriptor, crashes: CrashGuard, store: SnapshotStore, purger: Purger,
            limits: ServerLimits, logger: Logger, callbacks: Callbacks,
            reportPurge: @escaping @Sendable (Purger.Report) -> Void
        ) {
            self.machine = machine
            self.covered = covered
            self.crashes = crashes
            self.store = store
            self.logger = logger
            self.callbacks = callbacks
            self.purger = purger
            self.reportPurge = reportPurge
            schedule = SnapshotSchedule(limits: limits, now: .now)
            purges = PurgeSchedule(limits: limits, purged: purger.readProgress())
            purges.recordErasure(at: machine.lastErasureIndex, isOfUnknownAge: true, now: .now)
        }

        /// Returns false once nothing more may be applied.
        mutating func run(_ request: Request) -> Bool {
            switch request {
            case .apply(let entries):
                for part in crashes.parts(of: entries).flatMap(ApplyWatchdog.runs) {
                    guard apply(part) else { return false }
                }
                snapshotIfDue()
            case .install(let stored):
                waitForSnapshot()
                guard install(stored) else { return false }
            case .purge(let report):
                record(report)
                snapshotIfDue()
            }
            return true
        }

        private mutating func record(_ report: Purger.Report) {
            switch report {
            case .segmentStarted(let last): purges.recordSegmentStarted(after: last, now: .now)
            case .finished:
                purges.recordFinished()
                logger.info("purged deleted content from the data directory")
            case .failed(let reason):
                purges.recordFailed(now: .now)
                logger.warning(
                    "cannot purge deleted content from the data directory; the node will retry",
                    metadata: ["reason": "\(reason)"])
            }
        }

        private mutating func apply(_ entries: [Entry]) -> Bool {
            guard let last = entries.last else { return true }
            precondition(entries[0].index == covered.position.index.next, "entries are applied in order")
            let start = MonotonicTime.now
            let cpuStart = threadCPUMicroseconds()
            let completions: [Completion<Machine.Outcome>]
            do throws(StateMachineHalt) {
                completions = try crashes.apply(entries, to: machine, logger)
            } catch {
                callbacks.halted(error)
                return false
            }
            var bytes = 0
            for entry in entries {
                bytes += entry.sizeInBytes
                if entry.kind == .configuration, let membership = try? Membership(decoding: entry.data) {
                    covered.membership = membership
                }
            }
            let microseconds = MonotonicTime.now.microseconds - start.microseconds
            let cpuMicroseconds = threadCPUMicroseconds() - cpuStart
            schedule.recordApplied(entries: entries.count, bytes: bytes, cpuMicroseconds: cpuMicroseconds)
            covered.position = LogPosition(index: last.index, term: last.term)
            let isReplay = entries[0].index <= purger.recoveredIndex
            purges.recordErasure(at: machine.lastErasureIndex, isOfUnknownAge: isReplay, now: start)
            callbacks.applied(last.index, microseconds)
            // Whoever has an outcome finds it among what is applied.
            callbacks.completed(completions)
            return true
        }

        /// Nil unless a snapshot can become due without a further entry.
        var nextSnapshotCheck: MonotonicTime? {
            let soon = MonotonicTime.now.adding(milliseconds: 1_000)
            // A purge waits for the snapshot that is being written, whose end does not wake this thread.
            let purge = isWriting ? purges.nextCheck.map { _ in soon } : purges.nextCheck
            guard schedule.holdsMuchMemory(payloadBytes: store.payloads.residentBytes) else { return purge }
            return min(soon, purge ?? soon)
        }

        /// The image is immutable: it is written beside while entries go on being applied.
        mutating func snapshotIfDue() {
            let now = MonotonicTime.now
            if isWriting, let written = writing.take(until: MonotonicTime(microseconds: 0))?.last {
                isWriting = false
                schedule.recordWritten(size: written.size, milliseconds: written.milliseconds, now: now)
            }
            guard !isWriting else { return }
            switch purges.nextAction(applied: covered.position.index, now: now) {
            case .startSegment: purger.startSegment(applied: covered.position.index, report: reportPurge)
            case .snapshot(let index): startSnapshot(purging: index, now: now)
            case nil:
                guard schedule.isDue(payloadBytes: store.payloads.residentBytes, now: now) else { return }
                startSnapshot(purging: nil, now: now)
            }
        }

        /// - Parameter purging: the entry that a purge covers, which continues once this snapshot is in force.
        private mutating func startSnapshot(purging: LogIndex?, now: MonotonicTime) {
            schedule.reset()
            isWriting = true
            let (image, descriptor, mark) = (machine.image(), covered, store.payloads.mark())
            let (store, writing, logger, callbacks) = (store, writing, logger, callbacks)
            _ = ServerThread(name: "amas-snapshot") { [purger, reportPurge] in
                // Requests come first. On Linux this affects only the calling thread.
                setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, 5)
                var stored: SnapshotStore.Stored?
                do {
                    stored = try store.save(descriptor, image: image, mark: mark)
                    if let stored { callbacks.snapshotSaved(stored) }
                } catch {
                    // Without it the log only grows; the next one tries again.
                    logger.error("cannot write a snapshot", metadata: ["error": "\(error)"])
                    callbacks.snapshotFailed(.save)
                }
                let milliseconds = MonotonicTime.now.milliseconds(since: now)
                if let purging, let stored {
                    purger.removeFiles(before: stored, covering: purging, report: reportPurge)
                } else if purging != nil {
                    reportPurge(.failed(reason: "no snapshot was saved"))
                }
                writing.post((stored?.body.count ?? 0, milliseconds))
            }
        }

        mutating func waitForSnapshot() {
            while isWriting, writing.take(until: nil)?.isEmpty != false {}
            isWriting = false
        }

        private mutating func install(_ stored: SnapshotStore.Stored) -> Bool {
            do {
                try stored.install(into: machine)
            } catch {
                callbacks.snapshotFailed(.install)
                callbacks.halted(StateMachineHalt(reason: "the snapshot \(stored.path) cannot be installed: \(error)"))
                return false
            }
            covered = stored.descriptor
            schedule.reset()
            purges.recordErasure(at: machine.lastErasureIndex, isOfUnknownAge: true, now: .now)
            callbacks.installed(stored.descriptor, machine.clusterTimeMicroseconds)
            return true
        }
    }
}
