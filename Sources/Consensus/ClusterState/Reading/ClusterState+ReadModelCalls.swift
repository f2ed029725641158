import FoundationEssentials
import SwiftProtobuf

/// A stored response that a model call can get.
public struct ModelResponseMatch: Sendable {
    public enum Kind: Sendable {
        /// This very call has got it before, and is being repeated.
        case repeated
        case sameBranch
        case otherBranch
    }

    public let kind: Kind
    public let occurrence: UInt64

    /// The name of the row that has one occurrence of a request.
    public static func name(of request: String, occurrence: UInt64) -> String { "\(request)#\(occurrence)" }
}

extension ClusterState {
    /// The best response for the caller. A lease gets each response once.
    public func modelResponse(to request: String, for caller: ModelCaller, of key: TaskKey, step: UInt32)
        -> ModelResponseMatch?
    {
        var best: ModelResponseMatch?
        let takenInDryReplay = replay(leased: caller.leaseSha256)?.taken ?? []
        for (index, row) in occurrences(of: request, key, step: step).enumerated() where row.isModelResponse {
            var last = row.details.modelCaller
            if let taken = takenInDryReplay.first(where: { $0.sequence == row.sequence }) {
                last.leaseSha256 = caller.leaseSha256
                last.callID = taken.callID
            }
            let occurrence = UInt64(index + 1)
            if last.leaseSha256 == caller.leaseSha256 {
                if last.callID == caller.callID { return ModelResponseMatch(kind: .repeated, occurrence: occurrence) }
            } else if last.branch == caller.branch, best?.kind != .sameBranch {
                best = ModelResponseMatch(kind: .sameBranch, occurrence: occurrence)
            } else if best == nil {
                best = ModelResponseMatch(kind: .otherBranch, occurrence: occurrence)
            }
        }
        return best
    }

    /// The name of the oldest response that the caller's branch got in an earlier attempt, and has not requested again.
    public func skippedModelResponse(withPrefix prefix: String, by caller: ModelCaller, of key: TaskKey, step: UInt32)
        -> String?
    {
        var oldest: (name: String, sequence: UInt64)?
        for row in tables.checkpoints.rows.from(CheckpointKey(key, step: step, name: prefix)) {
            let name = row.key.name
            guard row.key.task == key, row.key.step == step, name.utf8.starts(with: prefix.utf8) else { break }
            let record = row.value.record
            let last = record.details.modelCaller
            guard record.isModelResponse, !last.isSuperseded, last.branch == caller.branch,
                last.leaseSha256 != caller.leaseSha256, record.sequence < (oldest?.sequence ?? UInt64.max)
            else { continue }
            oldest = (name, record.sequence)
        }
        return oldest?.name
    }

    /// The numbers have no gaps, because a resume discards either the latest occurrences or all of them.
    func occurrences(of request: String, _ key: TaskKey, step: UInt32) -> [CheckpointRecord] {
        var rows: [CheckpointRecord] = []
        while true {
            let name = ModelResponseMatch.name(of: request, occurrence: UInt64(rows.count + 1))
            guard let row = checkpoint(name, of: key, step: step) else { return rows }
            rows.append(row)
        }
    }
}

extension CheckpointRecord {
    /// Only the model API reads such a row. Neither a worker's history nor the journal lists it.
    public var isModelResponse: Bool { details.hasModelCaller }

    /// Whether it is the response to a model call in this checkpoint's function, at any depth.
    func isModelResponse(inside checkpoint: String) -> Bool {
        isModelResponse && "\(details.modelCaller.checkpoint)/".utf8.starts(with: "\(checkpoint)/".utf8)
    }
}
