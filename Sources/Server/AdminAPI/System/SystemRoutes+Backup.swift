import APICore
import Access
import ClusterState
import HTTPTypes
import Orchestration
import RaftServer

extension SystemRoutes {
    var backup: [Route] {
        [
            Route(
                method: .get, path: "/api/v1/system/backup", access: .needs(.backUp), operation: "create_backup",
                summary: "Back up the replicated state, including all acknowledged writes, for `amas backup restore`.",
                responses: [.init(200, "The backup (application/octet-stream). Check it with `amas backup verify`.")],
                handler: createBackup)
        ]
    }

    private func createBackup(_ call: Call) async throws(Problem) -> Answer {
        let state: ClusterState
        do throws(RequestError) {
            state = try await cluster.read(.strong)
        } catch {
            let problem = Problem(read: error)
            throw problem.code == .noQuorum ? Problem(.noQuorum, "a backup requires a quorum") : problem
        }
        guard state.clusterID != nil else { throw Problem(Rejection.noCluster) }
        let start = BackupWriter(state)
        trail.note(call.act("backup/\(state.revision)"), tenant: call.tenant)
        var answer = Answer.stream(type: "application/octet-stream") { write in
            var writer = start
            while let piece = try await writer.next() { try await write(piece) }
        }
        answer.headers[.cacheControl] = "no-store"
        return answer
    }
}
