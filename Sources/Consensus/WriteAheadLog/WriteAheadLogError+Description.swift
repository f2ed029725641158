extension WriteAheadLogError: CustomStringConvertible {
    /// A sentence for the operator: what is wrong, where, and what to do.
    public var description: String {
        switch self {
        case .folderInUse(let folder):
            "the data directory \(folder) is in use by another process"
        case .belongsElsewhere(let file, let mismatch):
            "the data directory does not belong to this node: \(file) \(mismatch)"
        case .refused(let reason):
            "\(reason)"
        case .damaged(let report):
            """
            the log is damaged: \(report). This node must not vote any more; replace it with a new one, do not wipe \
            its data directory
            """
        case .unknownFormatVersion(let file, let version):
            "\(file) has format version \(version), which requires a newer release; upgrade this node"
        case .payloadTooLarge(let bytes, let maximum):
            "an entry of \(bytes) bytes exceeds the log's limit of \(maximum) bytes"
        case .noSpace(let error):
            "no space is left for the log: \(error)"
        case .failed(let error):
            "the disk failed: \(error)"
        }
    }
}

extension OwnerMismatch: CustomStringConvertible {
    public var description: String {
        switch self {
        case .cluster(let expected, let found): "belongs to cluster \(found), this node to cluster \(expected)"
        case .node(let expected, let found): "belongs to node \(found), this is node \(expected)"
        case .group(let expected, let found): "holds group \(found), expected group \(expected)"
        case .incarnation(let expected, let found):
            "was created with incarnation \(found), but the identity file has \(expected)"
        }
    }
}

extension RefusedFolder: CustomStringConvertible {
    public var description: String {
        switch self {
        case .empty(let folder):
            """
            the data directory \(folder) is empty: run `amas init` if this node has never run; a node that lost its \
            data must be replaced, not initialized again
            """
        case .logWithoutIdentity(let folder):
            "the data directory \(folder) is incomplete: it has a log but no identity; replace the node"
        case .identityWithoutLog(let folder):
            "the data directory \(folder) is incomplete: it has an identity but no log; replace the node"
        }
    }
}

extension DamageReport: CustomStringConvertible {
    public var description: String {
        "\(file) at byte \(offset): \(reason)"
    }
}

extension DamageReport.Reason: CustomStringConvertible {
    public var description: String {
        switch self {
        case .wrongFileSize(let expected, let found): "the file has \(found) bytes instead of \(expected)"
        case .badChecksum: "checksum mismatch"
        case .inconsistent(let what): what
        case .missingBytes: "synced bytes are missing"
        case .missingSegment(let sequence): "segment \(sequence) is missing"
        }
    }
}
