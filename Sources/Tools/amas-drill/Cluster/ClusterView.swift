/// What one node says of the cluster in `GET /api/v1/cluster`.
struct ClusterView: Decodable, Sendable {
    struct Member: Decodable {
        var memberId: Int
        var role: String
        var availability: String?
        var waitsFor: String?
        var machineVersionMax: Int?
    }

    struct Alarm: Decodable {
        var alarm: String
        var member: String
    }

    struct Indices: Decodable {
        var applied: UInt64
    }

    struct Tasks: Decodable {
        var queued, assigned, executing, cancelling, unpersisted: Int
    }

    var clusterId: String
    var node: String
    var leader: String?
    var term: Int
    var ready: Bool
    var unreadyReason: String?
    var machineVersion: Int
    var members: [Member]
    var alarms: [Alarm]
    var indices: Indices
    var stateHash: String
    var tasks: Tasks

    /// The node serves, and sees every member in its place and taking tasks.
    var isHealthy: Bool {
        ready && leader != nil && alarms.isEmpty
            && members.allSatisfy { $0.availability == "available" && ["voter", "gateway"].contains($0.role) }
    }

    /// For whoever must find out why a cluster did not come to rest.
    var summary: String {
        let members = members.map { "\($0.memberId) \($0.role) \($0.availability ?? "unknown")" }
        return """
            \(node): \(unreadyReason ?? "ready"); \(leader ?? "no node") is leader in term \(term); applied \(indices.applied); \
            \(tasks); members \(members.joined(separator: ", "))
            """
    }

    /// Nothing is left to run, and PostgreSQL has everything.
    var isIdle: Bool { tasks.queued + tasks.assigned + tasks.executing + tasks.cancelling + tasks.unpersisted == 0 }
}
