import FoundationEssentials
import SwiftProtobuf

/// Moves the rows of an idle task into pages, and back before the task runs again (`design/folding.md`).
extension ClusterState {
    public var foldsHistories: Bool { machineVersion >= Self.foldingSince }

    private enum FoldedRow {
        case checkpoint(CheckpointKey)
        case stream(StreamKey)
    }

    mutating func apply(_ command: HistoriesFolded) -> Outcome {
        guard command.tasks.count <= FoldLimits.itemsPerCommand else { return .rejected(.invalid(field: "tasks")) }
        if command.volumeBytes > 0, command.volumeBytes != settings.volumeBytes {
            changeCluster { $0.settings.volumeBytes = command.volumeBytes }
        }
        var count: UInt64 = 0
        var work: UInt64 = 0
        for item in command.tasks where work < FoldLimits.workBytesPerCommand {
            guard let named = TaskKey(tenant: entry.tenant, id: item.taskID),
                case (let key, var record)? = tables.tasks.find(named), !record.status.isTerminal, !record.hasRestore
            else { continue }
            work += record.historyBytes
            count += 1
            packValues(as: item, key, &record)
            if record.isIdle, !record.isFolded, !item.isPartial {
                if replays(of: key).isEmpty { foldRows(of: key, &record) }
                record.keepsRows = !record.isFolded
            }
            record.bytesAfterFold = record.storedBytes
            putTask(record, at: key)
        }
        return .done(count: count)
    }

    private mutating func foldRows(of key: TaskKey, _ record: inout TaskRecord) {
        let packs = pages(of: key, record).packs
        guard !packs.isEmpty else { return }
        let spec = spec(of: key)
        var fold = FoldRecord()
        fold.protocolTwoSteps = (0..<UInt32(spec.steps.count)).filter { needsProtocolTwo(step: $0, of: key) }
        fold.packs = historyParts(of: key).distinctPayloads
        if spec.isTurn { fold.turn = foldedTurn(of: key) }
        for pack in packs {
            let before = record
            for member in pack.members {
                switch member.item {
                case .checkpoint(let place): removeCheckpoint(place, of: &record)
                case .stream(let place): removeStreamRow(place, of: &record)
                }
            }
            var page = FoldPage()
            page.part = bring(Data(pack.bytes))
            page.checkpoints = before.checkpoints - record.checkpoints
            page.notes = before.notes - record.notes
            page.checkpointBytes = before.checkpointBytes - record.checkpointBytes
            page.foldedBytes = before.foldedBytes - record.foldedBytes + page.part.length
            record.count(page)
            fold.pages.append(page)
        }
        putFold(fold, at: key, of: &record)
    }

    /// Encoded messages can be concatenated, so each row is encoded by itself.
    private func pages(of key: TaskKey, _ record: TaskRecord) -> PackBuilder<FoldedRow> {
        var builder = PackBuilder<FoldedRow>()
        for (place, held) in checkpointRows(of: key, step: nil) {
            var row = ResumeCheckpoint()
            row.record = held.record
            guard !isNeededWhileIdle(row.record, at: place, record) else { continue }
            row.step = place.step
            row.isApproval = place.isApproval
            row.name = place.name
            var part = ResumePart()
            part.checkpoints = [row]
            builder.add(CanonicalEncoder.bytes(of: part)[...], for: .checkpoint(place))
        }
        for (place, row) in streamRows(from: StreamKey(key, .chunk)) where place.kind != .head {
            builder.add(CanonicalEncoder.bytes(of: ResumePart(row.record, at: place))[...], for: .stream(place))
        }
        return builder
    }

    /// Apply decides waits and approvals from these rows. File expiry and resealing list the files of all tasks.
    private func isNeededWhileIdle(_ row: CheckpointRecord, at place: CheckpointKey, _ record: TaskRecord) -> Bool {
        if place.step == CheckpointKey.mailboxStep || row.details.hasFile { return true }
        guard place.isApproval else { return row.hasWait && row.details.contentCode == .pending }
        return record.approvals.contains { $0.step == place.step && Bytes.equal($0.request, place.name) }
    }

    private mutating func foldedTurn(of key: TaskKey) -> FoldedTurn {
        var copy = TurnRecord()
        copyCheckpoints(of: key, to: &copy, within: ConversationLimits.checkpointBytesPerTurn)
        var folded = FoldedTurn()
        folded.checkpoints = UInt32(copy.checkpoints.count)
        folded.omittedCheckpoints = copy.omittedCheckpoints
        folded.isOutcomeUnknown = hasUnknownOutcome(key)
        guard !copy.checkpoints.isEmpty else { return folded }
        folded.part = bring(Data(CanonicalEncoder.bytes(of: copy)))
        folded.packs = copy.payloadParts.payloadShares
        return folded
    }

    /// The payloads that the task's checkpoints and stream name in the tables.
    func historyParts(of key: TaskKey) -> [PayloadPart] {
        checkpointRows(of: key, step: nil).flatMap { $0.value.record.payloadParts }
            + streamRows(from: StreamKey(key, .chunk)).flatMap { $0.value.record.payloadParts }
    }

    // MARK: Unfolding

    mutating func apply(_ command: HistoriesUnfolded) -> Outcome {
        guard command.pages.count <= FoldLimits.itemsPerCommand else { return .rejected(.invalid(field: "pages")) }
        var count: UInt64 = 0
        for page in command.pages {
            guard let named = TaskKey(tenant: entry.tenant, id: page.taskID),
                case (let key, var record)? = tables.tasks.find(named), unfold([UInt8](page.data), key, &record)
            else { continue }
            count += 1
            record.needsUnfold = record.isFolded
            record.isPrefetched = !record.isFolded
            record.bytesAfterFold = record.storedBytes
            putTask(record, at: key)
            guard !record.isFolded else { continue }
            for var replay in replays(of: key) {
                replay.job.awaitsHistory = false
                putReplay(replay)
            }
        }
        return .done(count: count)
    }

    /// Returns false unless the bytes are one of the task's pages. The digest shows that apply has encoded them.
    mutating func unfold(_ bytes: [UInt8], _ key: TaskKey, _ record: inout TaskRecord) -> Bool {
        let digest = SHA256.hash(bytes)
        guard var fold = tables.folds[key], let page = fold.pages.firstIndex(where: { $0.part.digest == digest }),
            let rows = ResumePart(stored: bytes)
        else { return false }
        record.uncount(fold.pages.remove(at: page))
        for row in rows.checkpoints {
            let place = CheckpointKey(key, step: row.step, isApproval: row.isApproval, name: row.name)
            putCheckpoint(row.record, at: place, of: &record)
        }
        restoreStream(rows.streamRows, of: key, &record)
        putFold(fold, at: key, of: &record)
        if !record.isFolded { dropOldestNotes(of: key, &record, keeping: limits.notesPerTask) }
        return true
    }

    // MARK: Rows

    /// A fold without pages removes the row.
    mutating func putFold(_ fold: FoldRecord, at key: TaskKey, of record: inout TaskRecord) {
        record.isFolded = !fold.pages.isEmpty
        indexes.payloadsChanged(
            from: tables.folds[key]?.payloadParts ?? [], to: record.isFolded ? fold.payloadParts : [])
        if record.isFolded {
            tables.folds.put(fold, at: key, &entry.changes)
        } else {
            tables.folds.remove(key, &entry.changes)
        }
    }

    /// Updates the fields that follow from the rest of a record. A write copies the record, so each is compared first.
    func trackFolding(of record: inout TaskRecord, replacing old: TaskRecord?) {
        precondition(!record.isFolded || !record.isRunning, "a task is unfolded before it runs")
        for job in record.jobs.indices where record.jobs[job].awaitsHistory != record.isFolded {
            record.jobs[job].awaitsHistory = record.isFolded
        }
        if record.keepsRows, !record.isIdle { record.keepsRows = false }
        if record.isPrefetched, record.isRunning || record.isIdle { record.isPrefetched = false }
        if record.bytesAfterFold > record.storedBytes { record.bytesAfterFold = record.storedBytes }
        let kind = record.foldKind
        if kind != old?.foldKind { record.foldableSince = kind == nil ? 0 : position.now.microseconds }
    }

    private func replays(of key: TaskKey) -> [ReplayRecord] {
        tables.replays.rows.map(\.value.record).filter { $0.task == key && !$0.job.hasBacktest }
    }
}
