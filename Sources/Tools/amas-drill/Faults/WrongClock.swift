import Foundation
import LoopbackClient

/// A clock jump while retention is on. The gates find any task that retention deletes because of it.
struct WrongClock: Fault {
    static let name = "wrong_clock"
    static let summary = "like clock_jump, with a retention of one day; a minority must neither lead nor stamp its time"

    private struct Created: Decodable {
        var createdAt: String
    }

    let needs: Set<Facility> = [.clocks]
    private let jump: ClockJump

    init(_ fields: Fields) throws { jump = try ClockJump(fields) }

    func inject(_ injection: Injection) async throws {
        let cluster = injection.cluster
        let isOutvoted = injection.others.count > injection.targets.count
        try jump.inject(injection)
        if isOutvoted {
            guard try await !stampsWrongTime(cluster) else {
                throw DrillError.failed("a task was stamped with the time of a minority")
            }
        } else {
            _ = try await value(of: "the cluster to follow the clocks of its majority") {
                (try? await stampsWrongTime(cluster)) == true ? true : nil
            }
        }
        // A change of the period runs retention at once.
        injection.rollback.add { try await cluster.amas("cluster", "settings", "task_retention_days=0") }
        try await cluster.amas("cluster", "settings", "task_retention_days=1")
        guard isOutvoted else { return }
        let names = injection.others.map { "\($0)" }
        let leader = try await value(of: "a leader with a correct clock") {
            let view = await cluster.balancer.get("/api/v1/cluster", as: ClusterView.self)
            return names.first { $0 == view?.leader }
        }
        injection.journal.note("\(leader) leads with a correct clock")
    }

    private func stampsWrongTime(_ cluster: Cluster) async throws -> Bool {
        let reply = try await cluster.balancer.request(
            "POST", "/api/v1/tasks", body: RequestSender.task(titled: "wrong clock"))
        guard reply.status == 201 else { throw DrillError.failed("a task was refused: \(reply.text)") }
        let text = try JSON.decode(Created.self, from: Data(reply.body)).createdAt
        let created = try Date(text, strategy: Date.ISO8601FormatStyle(includingFractionalSeconds: true))
        return abs(created.timeIntervalSinceNow) > Double(abs(jump.offsetSeconds)) / 2
    }
}
