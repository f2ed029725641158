import FoundationEssentials
import SwiftProtobuf

/// What a fold would take out of memory.
enum FoldKind {
    /// The values and the rows of an idle task.
    case rows
    /// Only the values, because apply still needs the rows.
    case values
}

extension TaskRecord {
    /// None of its steps runs or is queued.
    var isIdle: Bool {
        jobs.isEmpty && (isSuspended || status == .waitingApproval || status == .pending && !revocation.isEmpty)
    }

    var isRunning: Bool { isOnNode || jobs.contains(where: \.hasLease) }

    /// About the size of its checkpoints, notes and stream.
    var historyBytes: UInt64 {
        checkpointBytes &+ stream.storedBytes &+ (UInt64(checkpoints) + UInt64(notes)) * FoldLimits.rowBytes
    }

    /// Nil unless a fold is worth its cost.
    var foldKind: FoldKind? {
        let bytes = historyBytes
        guard bytes >= FoldLimits.idleHistoryBytes, !status.isTerminal, !hasRestore else { return nil }
        if isIdle, !isFolded, !keepsRows { return .rows }
        // A fold reads every row, so the threshold grows with them.
        let growth = storedBytes - min(storedBytes, bytesAfterFold)
        return min(bytes, growth) >= max(FoldLimits.growthBytes, bytesAfterFold / 4) ? .values : nil
    }

    mutating func count(_ page: FoldPage) {
        checkpoints &+= page.checkpoints
        notes &+= page.notes
        checkpointBytes &+= page.checkpointBytes
        foldedBytes &+= page.foldedBytes
    }

    mutating func uncount(_ page: FoldPage) {
        checkpoints -= page.checkpoints
        notes -= page.notes
        checkpointBytes -= page.checkpointBytes
        foldedBytes -= page.foldedBytes
    }
}

extension Settings {
    /// `historyLimitBytes` with its default, which is stored as 0 so that older versions can read the record.
    public var resolvedHistoryLimitBytes: UInt64 {
        get { historyLimitBytes == 0 ? defaultHistoryLimitBytes : historyLimitBytes }
        set { historyLimitBytes = newValue }
    }

    var hasHistoryFields: Bool { historyLimitBytes > 0 || volumeBytes > 0 }

    /// Payloads can take twice their size, and the log and the snapshots need space too.
    private var defaultHistoryLimitBytes: UInt64 {
        volumeBytes == 0 ? FoldLimits.defaultHistoryBytes : min(FoldLimits.defaultHistoryBytes, volumeBytes / 5 * 2)
    }
}

extension PayloadPart {
    /// What the part adds to the admission budget.
    var storedBytes: UInt64 { sliceLength == 0 ? length : 0 }
    /// What the part adds to the history budget.
    var foldedBytes: UInt64 { UInt64(sliceLength) }

    func slice(_ range: Range<Int>) -> PayloadPart {
        var part = self
        part.sliceOffset = UInt32(range.lowerBound)
        part.sliceLength = UInt32(range.count)
        return part
    }

    /// The range of the payload's bytes that the part stands for. Nil if they are too few.
    func content(in bytes: [UInt8]) -> ArraySlice<UInt8>? {
        guard sliceLength > 0 else { return bytes[...] }
        let end = Int(sliceOffset) + Int(sliceLength)
        return end <= bytes.count ? bytes[Int(sliceOffset)..<end] : nil
    }
}

extension Sequence<PayloadPart> {
    /// The whole payloads, each once, in the order of their first use.
    var distinctPayloads: [PayloadPart] {
        var seen: Set<Data> = []
        return filter { seen.insert($0.sha256).inserted }.map { $0.slice(0..<0) }
    }

    /// Like `distinctPayloads`, but each counts only for the bytes that these parts use. Not for reading.
    var payloadShares: [PayloadPart] {
        var used: [Data: UInt64] = [:]
        for part in self { used[part.sha256, default: 0] += part.storedBytes + part.foldedBytes }
        return distinctPayloads.map { $0.slice(0..<Int(Swift.min($0.length, used[$0.sha256, default: 0]))) }
    }
}

extension TurnRecord {
    /// What the turn keeps on disk besides its checkpoints, because they share packs with omitted ones.
    var unusedPackBytes: Int {
        guard hasFolded || !checkpoints.isEmpty else { return 0 }
        let slices: [PayloadPart] = payloadParts.filter { $0.sliceLength > 0 && $0.length <= FoldLimits.commandBytes }
        return slices.payloadShares.reduce(0) { $0 + Int($1.length - $1.foldedBytes) }
    }
}

extension StreamRecord: PayloadBearing {
    var payloadParts: [PayloadPart] { hasFoldedLines ? [foldedLines] : [] }
}

extension FoldedTurn: PayloadBearing {
    var payloadParts: [PayloadPart] { hasPart ? [part] + packs : [] }
}

extension FoldRecord: PayloadBearing {
    var payloadParts: [PayloadPart] { pages.map(\.part) + packs + turn.payloadParts }
}
