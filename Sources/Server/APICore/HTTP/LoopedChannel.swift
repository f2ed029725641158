import HummingbirdCore
import Logging
import NIOCore
import Synchronization

/// Connections that are served on their event loop's own thread, so that no request is passed to another one and back.
struct LoopedChannel<Base: ServerChildChannel>: ServerChildChannel {
    let base: Base
    let sweeper: ConnectionSweeper
    let executors: [ObjectIdentifier: LoopExecutor]

    /// - Parameter group: on whose loops the connections are.
    init(_ base: Base, on group: any EventLoopGroup, sweeper: ConnectionSweeper) {
        self.sweeper = sweeper
        self.base = base
        let loops = group.makeIterator().map { (ObjectIdentifier($0), LoopExecutor($0)) }
        executors = Dictionary(uniqueKeysWithValues: loops)
    }

    func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<Base.Value> {
        sweeper.add(channel)
        return base.setup(channel: channel, logger: logger)
    }

    func handle(value: Base.Value, logger: Logger) async {
        let executor = executors[ObjectIdentifier(value.channel.eventLoop)]
        await withTaskExecutorPreference(executor) {
            await LoopExecutor.$current.withValue(executor) { await base.handle(value: value, logger: logger) }
        }
    }
}

/// Runs tasks on an event loop, between its reads and writes.
package final class LoopExecutor: TaskExecutor {
    /// That of the connection being served.
    @TaskLocal package static var current: LoopExecutor?

    private let loop: any EventLoop
    private let waitedNanoseconds: Atomic<Int64> = Atomic(0)

    /// How long the job that runs now has waited for the loop.
    package var delay: Duration { .nanoseconds(waitedNanoseconds.load(ordering: .relaxed)) }

    init(_ loop: any EventLoop) { self.loop = loop }

    package func enqueue(_ job: consuming ExecutorJob) {
        let (job, enqueued) = (UnownedJob(job), NIODeadline.now())
        loop.execute { [self] in
            waitedNanoseconds.store((.now() - enqueued).nanoseconds, ordering: .relaxed)
            job.runSynchronously(on: asUnownedTaskExecutor())
        }
    }
}
