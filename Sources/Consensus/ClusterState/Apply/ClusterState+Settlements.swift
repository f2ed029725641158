import FoundationEssentials
import SwiftProtobuf

/// Applies a user's decision on a checkpoint whose function must not run twice, and whose outcome is unknown.
extension ClusterState {
    func isBounded(_ settlement: Settlement) -> Bool {
        (1...limits.checkpointNameBytes).contains(settlement.checkpoint.utf8.count)
            && UInt64(settlement.value.count) <= limits.noteValueBytes
    }

    /// Nil unless the resumption names a checkpoint that a user can settle.
    func checkpoint(settledBy resumption: Resumption, _ key: TaskKey, _ record: TaskRecord) -> CheckpointRecord? {
        guard resumption.hasSettlement, currentStep(resumption.step, of: key, record)?.step.status != .completed,
            let row = checkpoint(resumption.settlement.checkpoint, of: key, step: resumption.step), row.canBeSettled
        else { return nil }
        return row
    }

    /// It changes no other checkpoint, because those that were stored later may be the work of parallel branches.
    mutating func settle(as resumption: Resumption, _ key: TaskKey, _ record: inout TaskRecord) {
        guard let known = checkpoint(settledBy: resumption, key, record) else { return }
        let settlement = resumption.settlement
        let place = CheckpointKey(key, step: resumption.step, name: settlement.checkpoint)
        if known.details.contentCode == .error {
            noteRetriedError(known, named: settlement.checkpoint, ofStep: resumption.step, key, &record)
        }
        guard settlement.code == .happened else { return discardContent(at: place, of: &record, isResuming: true) }
        var row = CheckpointRecord()
        row.value = keep(Payload(bytes: Array(settlement.value)))
        row.details.call = known.details.call
        row.details.onceCode = .settled
        row.details.endedWall = entry.wallTime
        row.attempt = known.attempt
        record.lastSequence &+= 1
        row.sequence = record.lastSequence
        putCheckpoint(row, at: place, of: &record)
    }
}

extension CheckpointRecord {
    /// A settled checkpoint can be settled again, so that a user can correct a value that the agent cannot use.
    public var canBeSettled: Bool { details.onceCode == .unknown || details.onceCode == .settled }
}

extension CheckpointDetails {
    var hasValidOnceCode: Bool {
        switch onceCode {
        case .unspecified, .started: true
        case .unknown: contentCode == .error
        case .settled: contentCode == .value && !hasFile
        case .UNRECOGNIZED: false
        }
    }
}

extension Settlement {
    public var code: SettlementCode { value.isEmpty ? .runAgain : .happened }
}

extension SettlementCode {
    /// The name in the API. Nil unless it is a decision.
    public var name: String? {
        switch self {
        case .happened: "happened"
        case .runAgain: "run_again"
        case .unspecified, .UNRECOGNIZED: nil
        }
    }
}
