import Dispatch
import Glibc

/// Runs `work`, and turns SIGINT, SIGTERM and SIGHUP into its cancellation, so that it can roll back.
func cancellingOnSignals<Value: Sendable>(_ work: @escaping @Sendable () async throws -> Value) async throws -> Value {
    let task = Task(operation: work)
    // Whoever reads the progress may be gone before the rollback is done.
    signal(SIGPIPE, SIG_IGN)
    let sources = [SIGINT, SIGTERM, SIGHUP].map { number in
        signal(number, SIG_IGN)
        let source = DispatchSource.makeSignalSource(signal: number, queue: .global())
        source.setEventHandler { @Sendable in
            showProgress("interrupted: rolling back")
            task.cancel()
        }
        source.resume()
        return source
    }
    defer { for source in sources { source.cancel() } }
    return try await task.value
}
