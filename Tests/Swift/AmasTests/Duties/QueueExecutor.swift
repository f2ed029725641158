import Dispatch

/// Runs a task on a thread outside the concurrency pool. In the pool, each resumption of the task would wait for the
/// synchronous tests that run beside it, some of which take seconds.
final class QueueExecutor: TaskExecutor {
    private let queue = DispatchQueue(label: "test-executor")

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        queue.async { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}
