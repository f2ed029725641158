import Glibc
import Threads

/// A temporary file without a name, so that nothing is left of it after its last use or a crash.
public final class ScratchFile: Sendable {
    private static let threads = BlockingThreads(name: "amas-scratch", threads: 2, waiting: 4_096)

    private let descriptor: Int32

    public init(in directory: String) async throws(FileStoreError) {
        descriptor = try await Self.run {
            var template = Array("\(directory)/amas-XXXXXX".utf8CString)
            let descriptor = mkstemp(&template)
            guard descriptor >= 0 else { return nil }
            _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
            unlink(template)
            return descriptor
        }
    }

    deinit { close(descriptor) }

    public func write(_ bytes: [UInt8], at offset: Int) async throws(FileStoreError) {
        try await Self.run { [self] in pwrite(descriptor, bytes, bytes.count, offset) == bytes.count ? () : nil }
    }

    public func read(_ range: Range<Int>) async throws(FileStoreError) -> [UInt8] {
        try await Self.run { [self] in
            var bytes = [UInt8](repeating: 0, count: range.count)
            return pread(descriptor, &bytes, range.count, range.lowerBound) == range.count ? bytes : nil
        }
    }

    private static func run<Value: Sendable>(_ work: @escaping @Sendable () -> Value?) async throws(FileStoreError)
        -> Value
    {
        guard case let value?? = await threads.run(work) else {
            throw .unavailable(.unavailable(reason: "inputs.scratch_directory is full or cannot be written"))
        }
        return value
    }
}
