import SwiftProtobuf

extension ClusterState {
    /// The ID with which a user decides the request of an `approval_required` event. Nil if it has none.
    public func approvalRequestID(of event: EventRecord) -> String? {
        guard event.kind == .approvalRequired else { return nil }
        guard event.request.isEmpty else { return event.request }
        // The event of a request that stops its whole step lacks the ID, but the task has it.
        let approvals = TaskKey(tenant: event.tenant, id: event.taskID).flatMap { tables.tasks[$0] }?.approvals ?? []
        return approvals.first {
            $0.step + 1 == event.stepNumber && $0.askedWall == event.occurredWall && !$0.request.isEmpty
        }?.requestID
    }
}
