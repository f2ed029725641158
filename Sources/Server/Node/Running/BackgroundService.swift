import Synchronization

/// Gives a service that runs until it is cancelled a place in the node's start and stop sequence.
final class BackgroundService: Sendable {
    private let run: @Sendable () async -> Void
    private let task = Mutex<Task<Void, Never>?>(nil)

    init(_ run: @escaping @Sendable () async -> Void) { self.run = run }

    func start() { task.withLock { $0 = Task { [run] in await run() } } }

    func stop() async {
        let running = task.withLock { $0 }
        running?.cancel()
        await running?.value
    }
}
