import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import Raft
import RaftServer
import SwiftProtobuf
import Telemetry

extension DeadLetterRoutes {
    /// `GET /api/v1/dead-letters`
    func listDeadLetters(_ call: Call) async throws(Problem) -> Answer {
        let request = try PageRequest(call, limits)
        let state = try await state(for: call)
        var letters = state.deadLetters(tenant: call.caller.tenant)
        if let visibility = visibility(for: call) {
            letters = try await visibility.shown(letters, of: \.record.ownership)
        }
        let page = request.page(of: letters) { $0.key.id }
        return page.answer("dead_letters", from: state, to: call) { json, letter in
            json.object { json in
                json.field("task_id", letter.key.id)
                json.field("title", letter.record.title)
                json.field("task_type", letter.record.taskType)
                json.field("created_by", letter.record.createdBy)
                json.field("assignee", letter.record.ownership.assignee)
                json.field("reason", letter.record.failure.reason?.name)
                json.field("message", letter.record.failure.message)
                json.field("attempts", letter.record.attempts)
                json.field("failed_at", WallTime(unsigned: letter.record.failedWall).rfc3339)
            }
        }
    }

    /// `POST /api/v1/dead-letters/{task_id}/replay`: the task runs again.
    func replayDeadLetter(_ call: Call) async throws(Problem) -> Answer {
        try await commands.execute(call, onlyDeadLetter: true)
    }

    /// `DELETE /api/v1/dead-letters/{task_id}`
    func purgeDeadLetter(_ call: Call) async throws(Problem) -> Answer {
        let key = try key(call)
        let command = DeadLetterPurged.with {
            $0.taskID = key.id
            $0.requestedBy = call.caller.name
        }
        let outcome: Outcome
        do throws(RequestError) {
            outcome = try await propose(.deadLetterPurged(command), for: call)
        } catch {
            throw Problem(write: error)
        }
        if case .rejected(let rejection) = outcome { throw refusal(rejection) }
        var answer = Answer(status: 204)
        answer.headers[.amasIndex] = cluster.state.revision.position
        return answer
    }
}
