import Glibc

struct StaggeredCrash: Fault {
    static let name = "staggered_crash"
    static let summary = "SIGKILL for all followers, and delay_ms later for the leader; the rollback starts them again"
    static let takesTargets = false

    private let delay: Duration

    init(_ fields: Fields) throws {
        let milliseconds: Int = try fields.number("delay_ms", 0...10_000, default: 450)
        delay = .milliseconds(milliseconds)
    }

    func inject(_ injection: Injection) async throws {
        let cluster = injection.cluster
        let leader = try await cluster.leader()
        let followers = cluster.nodes.filter { $0 != leader }
        // The leader starts first, so that it commits what it appended after the followers had died.
        injection.rollback.add { try await cluster.start([leader] + followers) }
        try cluster.signal(followers, SIGKILL)
        try await Task.sleep(for: delay)
        try cluster.signal([leader], SIGKILL)
        try await cluster.waitForEnd(of: cluster.nodes)
    }
}
