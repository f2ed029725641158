public import Raft
import SwiftProtobuf

/// Why a command cannot be proposed.
public enum CommandEncodingError: Error, Equatable, Sendable {
    /// The command's body, before compression, is larger than one may be.
    case tooLarge(bytes: Int, limit: Int)
}

/// Why a body in the log is not a command that this build can apply.
public enum CommandDecodingError: Error, Equatable, Sendable {
    /// Damaged, or no command at all. Every build sees the same.
    case malformed
    case tooLarge
    /// Made by a newer build: it must not be guessed at.
    case unknownFields
}

extension Command {
    public init(_ body: OneOf_Body) {
        self.init()
        self.body = body
    }

    /// Reads the command that an envelope carries.
    public init(decoding envelope: Envelope, limits: Limits = .version1) throws(CommandDecodingError) {
        let length = Int(envelope.decodedBodyLength)
        guard length <= limits.commandBytes else { throw .tooLarge }
        let bytes: ArraySlice<UInt8>
        switch envelope.codec {
        case .raw:
            guard envelope.body.count == length else { throw .malformed }
            bytes = envelope.body
        case .lz4Block:
            guard let decoded = envelope.body.withUnsafeBytes({ LZ4Block.decompress($0, length: length) })
            else { throw .malformed }
            bytes = decoded[...]
        }
        guard let command: Command = CanonicalDecoder.read(bytes) else {
            throw (try? Command(serializedBytes: [UInt8](bytes))) == nil ? .malformed : .unknownFields
        }
        guard command.body != nil else { throw .malformed }
        self = command
    }
}

extension Envelope {
    /// Wraps a command for the log. The leader stamps the times when it appends.
    ///
    /// - Parameters:
    ///   - session: nil, with sequence 0, for the commands that are idempotent by nature (`commands.proto` and the room's
    ///     page say which).
    ///   - floor: the lowest sequence of the session whose answer the proposer still waits for.
    public init(
        command: Command, session: Session?, sequence: UInt64, floor: UInt64, tenant: String,
        trace: Trace = .none, limits: Limits = .version1
    ) throws(CommandEncodingError) {
        let body = CanonicalEncoder.bytes(of: command)
        guard body.count <= limits.commandBytes else {
            throw .tooLarge(bytes: body.count, limit: limits.commandBytes)
        }
        let block =
            body.count > Envelope.compressionThresholdBytes ? body.withUnsafeBytes { LZ4Block.compress($0) } : nil
        self.init(
            machineVersion: command.machineVersion, session: session, sequence: sequence, floor: floor, tenant: tenant,
            trace: trace, codec: block == nil ? .raw : .lz4Block, decodedBodyLength: UInt32(body.count),
            body: ArraySlice(block ?? body))
    }
}
