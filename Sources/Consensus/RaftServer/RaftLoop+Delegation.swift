// The transport, log and apply threads step Raft themselves for the events of ordinary replication. Timers,
// housekeeping and whatever may touch a file stay on the Raft thread.
extension RaftLoop: MailboxDelegate {
    func canDelegate(_ event: LoopEvent) -> Bool {
        switch event {
        case .frame, .persisted, .applied, .proposals, .readsWaiting: true
        case .link, .snapshotSaved, .snapshotReceived, .snapshotInstalled, .snapshotSent, .transferLeadership,
            .changeMembership, .halt, .space, .ping:
            false
        }
    }

    func handleDelegated(_ events: [LoopEvent]) -> MonotonicTime {
        takeTurn(events)
        publishIfDue(at: MonotonicTime.now, isPaceReached: false)
        return prepareToSleep()
    }

    func finishDelegated() { ports.flush() }
}
