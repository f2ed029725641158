import APICore
import APISupport
import ClusterState
import JSON

/// The approval requests that a step has made, with their details.
struct StepApprovals {
    private typealias Request = (view: CheckpointView, json: [UInt8])

    private var decided: [Request] = []
    /// The newest request, if the agent has no decision on it.
    private var open: Request?

    init(of job: JobView, in state: ClusterState, includesDecided: Bool = true) async throws(Problem) {
        let requests = state.approvalRequests(of: job.task.key, step: job.record.step)
        let newest = requests.map(\.record.sequence).max()
        for view in requests {
            let isDecided = !view.record.approvedBy.isEmpty || !view.record.rejectedBy.isEmpty
            guard isDecided ? includesDecided : view.record.sequence == newest else { continue }
            let request = (view: view, json: try await state.bytes(of: view.record.value))
            if isDecided { decided.append(request) } else { open = request }
        }
    }

    func write(to json: inout JSONWriter, includingOpen: Bool) {
        json.decisions("approvals", decided.filter { $0.view.record.rejectedBy.isEmpty }, withSequence: true)
        json.decisions("rejections", decided.filter { !$0.view.record.rejectedBy.isEmpty }, withSequence: true)
        guard includingOpen else { return }
        json.name("open_approval")
        guard let open else { return json.null() }
        json.object { json in
            json.field("name", open.view.name)
            json.field("subject", open.view.record.subject)
            json.field("details", raw: open.json)
            json.field("sequence", open.view.record.sequence)
        }
    }
}
