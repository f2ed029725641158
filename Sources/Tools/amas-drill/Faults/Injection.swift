import Glibc

/// One use of a fault: where it happens, and how it is undone.
struct Injection: Sendable {
    /// Counts the injections of a drill, from 1.
    let number: Int
    let seed: UInt64
    let targets: [Node]
    let cluster: Cluster
    let load: LoadGenerator
    let journal: Journal
    let rollback = Rollback()

    /// The nodes that are not hit.
    var others: [Node] { cluster.nodes.filter { !targets.contains($0) } }

    /// Ends the targets with a signal. The rollback starts them again.
    func stopTargets(with signal: Int32 = SIGKILL) async throws {
        rollback.add { try await cluster.start(targets) }
        try cluster.signal(targets, signal)
        try await cluster.waitForEnd(of: targets)
    }

    /// Runs `work` until the rollback cancels it. If it fails before, so does the rollback.
    func inBackground(_ work: @escaping @Sendable () async throws -> Void) {
        let task = Task(operation: work)
        rollback.add {
            task.cancel()
            do { try await task.value } catch is CancellationError {}
        }
    }
}
