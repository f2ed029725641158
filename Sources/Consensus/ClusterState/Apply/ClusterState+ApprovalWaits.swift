import Raft
import SwiftProtobuf

/// Waits for a user's decision (`design/state.md` 38). The task's record lists their open requests, and the row of
/// each wait keeps its decision. The callers of these functions write the record.
extension ClusterState {
    func problem(withApprovalOf command: WaitRequested) -> String? {
        let wait = command.wait
        if !wait.topics.isEmpty || !wait.children.isEmpty || wait.approval.hasDecision { return "approval" }
        if !(1...limits.checkpointNameBytes).contains(wait.approval.name.utf8.count) { return "approval.name" }
        return (1...limits.messageBytes).contains(command.subject.utf8.count) ? nil : "approval.subject"
    }

    /// The caller also writes the row.
    mutating func openRequest(
        for command: WaitRequested, in row: inout CheckpointRecord, _ key: TaskKey, _ record: inout TaskRecord
    ) {
        row.value = keep(command.details)
        record.lastSequence &+= 1
        var request = ApprovalRecord()
        request.step = command.holder.step
        request.code = .awaited
        request.askedWall = entry.wallTime
        request.subject = command.subject
        request.isPublic = command.isPublic
        // The number keeps a late decision from applying to a later request of the same name.
        request.request = "\(row.wait.approval.name)@\(record.lastSequence)"
        request.waitName = command.name
        request.attempt = attempt(ofStep: request.step, key, record, spec(of: key))
        if row.wait.hasCountdown { request.countdown = row.wait.countdown } else { request.dueWall = row.wait.dueWall }
        record.approvalWaits.append(request)
        touch(&record)
        emit(approvalWait: request, decision: nil, key, record)
    }

    /// Ends the requests that no agent waits for any more. A wait that is made again opens a new one.
    mutating func withdrawRequests(
        _ key: TaskKey, _ record: inout TaskRecord, where isAffected: (ApprovalRecord) -> Bool = { _ in true }
    ) {
        for request in record.approvalWaits where isAffected(request) {
            close(request, with: ApprovalDecision(), key, &record)
        }
    }

    mutating func timeOutRequests(_ key: TaskKey, _ record: inout TaskRecord) {
        var timeout = ApprovalDecision()
        timeout.code = .timedOut
        timeout.decidedBy = "(timeout)"
        timeout.reason = "no user decided before the timeout"
        let due = record.approvalWaits.filter { isOverdue($0) }
        guard !due.isEmpty else { return }
        for request in due { close(request, with: timeout, key, &record) }
        wake(key, &record) { suspension in due.contains { $0.step == suspension.step } }
    }

    func isOverdue(_ request: ApprovalRecord) -> Bool { dueWall(of: request).map { $0 <= entry.wallTime } ?? false }

    mutating func decide(
        approvalWait request: ApprovalRecord, by command: StepDecided, _ key: TaskKey, _ record: inout TaskRecord
    ) {
        var decision = ApprovalDecision()
        decision.code = command.isApproved ? .approved : .rejected
        decision.decidedBy = command.decidedBy
        decision.reason = command.reason
        close(request, with: decision, key, &record)
        wake(key, &record) { $0.step == request.step }
    }

    private mutating func close(
        _ request: ApprovalRecord, with decision: ApprovalDecision, _ key: TaskKey, _ record: inout TaskRecord
    ) {
        record.approvalWaits.removeAll { $0.isOfWait(request.waitName, step: request.step) }
        var closed = request
        if decision.code != .undecided { closed.code = decision.code == .approved ? .approved : .rejected }
        closed.decidedBy = decision.decidedBy
        closed.reason = decision.reason
        noteApproval(closed, key, &record, spec(of: key))
        let place = CheckpointKey(key, step: request.step, name: request.waitName)
        if var row = tables.checkpoints[place], row.details.contentCode == .pending, row.wait.hasApproval {
            row.clearValue()
            if decision.code != .undecided {
                row.wait.approval.decision = decision
                row.wait.approval.decidedWall = entry.wallTime
            }
            putCheckpoint(row, at: place, of: &record)
        }
        touch(&record)
        emit(approvalWait: request, decision: decision, key, record)
    }

    /// The details of a request that a step has made, as JSON.
    public func details(of request: ApprovalRecord, in key: TaskKey) -> Payload? {
        guard request.waitName.isEmpty else { return checkpoint(request.waitName, of: key, step: request.step)?.value }
        return checkpoint(request.request, of: key, step: request.step, isApproval: true)?.value
    }
}

extension TaskRecord {
    /// Everything that a user can decide: the approvals that stop a whole step, and then those of waits.
    public var openApprovals: [ApprovalRecord] { approvals.filter { $0.code == .awaited } + approvalWaits }

    public func hasOpenRequest(forWait name: String, step: UInt32) -> Bool {
        approvalWaits.contains { $0.isOfWait(name, step: step) }
    }
}

extension ApprovalRecord {
    func isOfWait(_ name: String, step: UInt32) -> Bool { self.step == step && Bytes.equal(waitName, name) }
}

extension ApprovalDecision {
    /// The value of the wait's checkpoint.
    var outcome: Payload {
        var text = #"{"kind":"approval","approved":\#(code == .approved)"#
        AuditLine.append("decided_by", decidedBy, to: &text)
        AuditLine.append("reason", reason, to: &text)
        text += "}"
        return Payload(bytes: text.utf8)
    }
}

extension DecisionCode {
    /// How a closed request has ended, in events.
    public var name: String {
        switch self {
        case .approved: "approved"
        case .rejected: "rejected"
        case .timedOut: "timeout"
        case .undecided, .UNRECOGNIZED: "withdrawn"
        }
    }
}
