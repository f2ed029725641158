import Foundation
import LoopbackClient

/// No input is known that ends a node, so the drill plays the poison: it kills whichever node runs the task.
struct PoisonTask: Fault {
    static let name = "poison_task"
    static let summary = "every node that runs one task is killed, until the task is quarantined"
    static let takesTargets = false
    /// A cluster that lets a task end more nodes has no quarantine.
    private static let mostDeaths = 3
    let needs: Set<Facility> = [.providers]

    init(_ fields: Fields) {}

    func inject(_ injection: Injection) async throws {
        let cluster = injection.cluster
        // Keeps the task running.
        injection.rollback.add { try await SimulatedProviders.set(.all, to: "{}") }
        try await SimulatedProviders.set(.all, to: #"{"faults":[{"kind":"hang"}]}"#)
        let reply = try await cluster.balancer.request(
            "POST", "/api/v1/tasks", body: RequestSender.task(titled: "poison"))
        guard reply.status == 201 else { throw DrillError.failed("the poison task was refused: \(reply.text)") }
        let path = "/api/v1/tasks/\(try JSON.decode(TaskView.self, from: Data(reply.body)).taskId)?consistency=strong"
        for deaths in 0...Self.mostDeaths {
            let task = try await value(of: "the poison task to run or finish") {
                await cluster.balancer.get(path, as: TaskView.self)
                    .flatMap { ["pending", "assigned"].contains($0.status) ? nil : $0 }
            }
            if task.errorDetails?.reason == "poison" {
                return injection.journal.note("quarantined after \(deaths) node failures")
            }
            guard task.status == "executing" else { throw DrillError.failed("the poison task is \(task.status)") }
            let victims = cluster.nodes.filter { "\($0)" == task.executionMetadata?.node }
            injection.rollback.add { try await cluster.start(victims) }
            try cluster.signal(victims, SIGKILL)
            try await cluster.waitForEnd(of: victims)
            try await cluster.start(victims)
            try await cluster.waitUntilHealthy(within: Limits.wait)
        }
        throw DrillError.failed("the poison task killed more than \(Self.mostDeaths) nodes")
    }
}
