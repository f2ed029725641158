/// A backup: one state with everything that it names.
///
/// | bytes | what |
/// |---|---|
/// | 14 | `AMAS backup 1` and a line feed |
/// | 4 + n, repeated | the length of a chunk of the state's snapshot, big-endian, and the chunk |
/// | 4 | zero |
/// | the rest | the payloads that the state names, end to end, in the order of their digests |
///
/// It needs no checksum of its own: the snapshot's chunks are chained by SHA-256, and the state has the SHA-256 of each payload.
enum BackupFormat {
    static let magic = Array("AMAS backup 1\n".utf8)
    static let lengthBytes = MemoryLayout<UInt32>.size
}

/// Why bytes cannot be restored from.
public enum BackupError: Error, Equatable, Sendable, CustomStringConvertible {
    case unknownFormat
    case truncated
    case damaged
    /// Written under a newer machine version than the reader applies.
    case upgradeRequired(machineVersion: UInt32)

    init(_ error: SnapshotError) {
        switch error {
        case .upgradeRequired(_, let version): self = .upgradeRequired(machineVersion: version)
        case .truncated, .damaged, .inconsistent, .trailingBytes: self = .damaged
        }
    }

    public var description: String {
        switch self {
        case .unknownFormat: "not an AMAS backup, or still encrypted or compressed"
        case .truncated: "the backup is truncated"
        case .damaged: "the backup is damaged: checksum mismatch"
        case .upgradeRequired(let version): "the backup requires state machine version \(version): use a newer amas"
        }
    }
}
