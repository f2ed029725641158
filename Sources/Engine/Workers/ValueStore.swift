package import AgentRuntime
package import ClusterState
import Digests
import FoundationEssentials
import Orchestration
package import Secrets
package import Storage
import SwiftProtobuf

/// Workers' checkpoints and results that are too large for the log. The log has only their IDs and digests.
package struct ValueStore: Sendable {
    package enum Failure: Error, Sendable {
        case store(FileStoreError)
        case sealing(SecretError)
        /// The file is gone, or is not what the log says.
        case lost
    }

    /// Checkpoints up to this size stay in the log for as long as the task has room there.
    private static let smallBytes: UInt64 = 16 << 10
    private static let pieceBytes = 1 << 20

    private let files: FileStore
    private let vault: SecretVault?

    package init(files: FileStore, vault: SecretVault?) {
        self.files = files
        self.vault = vault
    }

    /// Larger checkpoints may fill only half of a task's room in the log, which leaves the rest to small ones, errors and approvals.
    package static func needsFile(checkpointOf bytes: Int, in record: TaskRecord, limits: Limits = .version1) -> Bool {
        let size = UInt64(bytes)
        let room = size > smallBytes ? limits.checkpointBytesPerTask / 2 : limits.checkpointBytesPerTask / 8 * 7
        return size > limits.checkpointBytes || record.checkpointBytes + size > room
    }

    /// Checkpoints are not redacted, so they are sealed.
    package func store(checkpoint value: [UInt8], of task: TaskView) async throws(Failure) -> ValueFile {
        var sealed = SealedBytes(keyID: "", bytes: value)
        do throws(SecretError) {
            if let vault { sealed = try await vault.seal(value, context: CheckpointFile.context(of: task.key)) }
        } catch {
            throw .sealing(error)
        }
        vault?.activity.beginWrite(with: sealed.keyID)
        defer { vault?.activity.endWrite(with: sealed.keyID) }
        var file = ValueFile()
        file.id = try await write(sealed.bytes, as: .checkpoint, of: task).id
        file.length = UInt64(value.count)
        file.sha256 = Data(Digest.sha256(value))
        file.keyID = sealed.keyID
        return file
    }

    /// A reseal can replace the file during the read, so the files are looked up again after a failure.
    package func checkpoint(_ reference: ValueFile, of task: TaskKey) async throws(Failure) -> [UInt8] {
        var tried: Set<String> = []
        var failure = Failure.lost
        while let file = try await file(for: reference, of: task, except: tried) {
            tried.insert(file.stored.id)
            do throws(Failure) {
                let value = try await open(file)
                guard Data(Digest.sha256(value)) == reference.sha256 else { throw .lost }
                return value
            } catch {
                failure = error
            }
        }
        throw failure
    }

    private func file(
        for reference: ValueFile, of task: TaskKey, except tried: Set<String>
    ) async throws(Failure) -> CheckpointFile? {
        do throws(FileStoreError) {
            return try await files.checkpointFiles(for: [reference])
                .first { $0.task == task && !tried.contains($0.stored.id) }
        } catch {
            throw .store(error)
        }
    }

    private func open(_ file: CheckpointFile) async throws(Failure) -> [UInt8] {
        let sealed = SealedBytes(keyID: file.keyID, bytes: try await content(of: file.stored))
        do throws(SecretError) {
            return try await vault?.open(sealed, context: CheckpointFile.context(of: file.task)) ?? sealed.bytes
        } catch {
            throw error == .damaged ? .lost : .sealing(error)
        }
    }

    package func store(result value: [UInt8], of task: TaskView) async throws(Failure) -> AgentResult.DataFile {
        let file = try await write(value, as: .result, of: task)
        return AgentResult.DataFile(id: file.id, bytes: file.bytes, sha256: file.sha256 ?? "")
    }

    package func result(_ file: AgentResult.DataFile, of task: TaskKey) async throws(Failure) -> [UInt8] {
        let stored: StoredFile?
        do throws(FileStoreError) {
            stored = try await files.file(file.id, .result, tenant: task.tenant)
        } catch {
            throw .store(error)
        }
        guard let stored, stored.name == task.id, stored.sha256 == file.sha256 else { throw .lost }
        return try await content(of: stored)
    }

    /// Frees a file that the log does not name. If that fails, it goes with its task.
    package func discard(_ id: String) async { try? await files.discard(id) }

    private func write(_ bytes: [UInt8], as kind: StoredFile.Kind, of task: TaskView) async throws(Failure)
        -> StoredFile
    {
        var rest = bytes[...]
        do {
            return try await files.write(
                kind, name: task.key.id, tenant: task.key.tenant, owner: task.spec.createdBy, expectedBytes: bytes.count
            ) {
                defer { rest = rest.dropFirst(Self.pieceBytes) }
                return rest.isEmpty ? nil : Array(rest.prefix(Self.pieceBytes))
            }
        } catch {
            throw .store(error as? FileStoreError ?? .unavailable(.unavailable(reason: "\(error)")))
        }
    }

    private func content(of file: StoredFile) async throws(Failure) -> [UInt8] {
        guard await RequestMemory.current?.reserve(Int(file.bytes)) != false else {
            throw .store(.unavailable(.unavailable(reason: RequestMemory.refusal)))
        }
        do throws(FileStoreError) {
            return try await files.content(of: file)
        } catch {
            throw error == .damaged ? .lost : .store(error)
        }
    }
}
