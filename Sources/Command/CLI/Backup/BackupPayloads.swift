import ClusterState
import Glibc

/// The payloads of a backup that has been verified. A file is read again, so that they need not fit in memory.
struct BackupPayloads {
    /// Nil for a pipe, which can be read only once.
    private let input: InputParts?
    private var reader: BackupReader
    private var kept: [BroughtPayload]? = []

    init(_ path: String, supporting version: UInt32) {
        var status = stat()
        let isFile = path != "-" && stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFREG
        input = isFile ? InputParts(path) : nil
        reader = BackupReader(supporting: version)
    }

    /// Receives the payloads of the first reading.
    mutating func keepIfNeeded(_ payloads: [BroughtPayload]) {
        if input == nil { kept?.append(contentsOf: payloads) }
    }

    /// Nil after the last.
    mutating func next() throws -> [BroughtPayload]? {
        guard let input else { return kept.take() }
        guard let part = try input.next() else { return nil }
        return try reader.append(part)
    }
}
