import Synchronization

/// Gives work that runs until it is cancelled a place in the node's start and stop sequence.
final class BackgroundService: Sendable {
    enum Start {
        case beforeListening
        /// For work with effects, which a node that cannot open its port must not begin.
        case afterListening
    }

    let startPoint: Start
    let stopPoint: Departure.Step
    private let run: @Sendable () async -> Void
    private let task = Mutex<Task<Void, Never>?>(nil)

    init(
        from start: Start = .afterListening, until stop: Departure.Step = .stopProjector,
        _ run: @escaping @Sendable () async -> Void
    ) {
        startPoint = start
        stopPoint = stop
        self.run = run
    }

    fileprivate var running: Task<Void, Never>? { task.withLock { $0 } }

    fileprivate func start() { task.withLock { $0 = Task { [run] in await run() } } }
}

extension [BackgroundService] {
    func start(_ point: BackgroundService.Start) {
        for service in self where service.startPoint == point { service.start() }
    }

    /// Cancels the services that end with this step, and waits for them.
    func stop(at step: Departure.Step) async {
        let tasks = filter { $0.stopPoint == step }.compactMap(\.running)
        for task in tasks { task.cancel() }
        for task in tasks { await task.value }
    }
}
