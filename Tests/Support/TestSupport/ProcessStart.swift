public import Foundation
import Glibc

/// A child of Foundation's `Process` keeps each descriptor that another thread opens while it starts. Then a pipe stays
/// open after its owner, and `waitUntilExit` of one child lasts as long as another one lives. So tests start processes,
/// and make pipes for them, one at a time.
private let descriptors = NSLock()

extension Process {
    /// `run`, but what this child does and what other children do stay apart.
    public func start() throws {
        try descriptors.withLock { try run() }
    }

    /// Replaces `waitUntilExit`, which keeps a core busy on any thread but the one that started the process.
    public func sleepUntilExit() {
        while isRunning { usleep(2_000) }
    }
}

extension Pipe {
    /// A pipe of which a child gets only the end that is made one of its standard streams.
    public static func make() -> Pipe {
        descriptors.withLock {
            let pipe = Pipe()
            for end in [pipe.fileHandleForReading, pipe.fileHandleForWriting] {
                _ = fcntl(end.fileDescriptor, F_SETFD, FD_CLOEXEC)
            }
            return pipe
        }
    }
}
