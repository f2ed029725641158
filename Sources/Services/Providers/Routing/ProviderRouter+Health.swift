import Synchronization

/// Keeps the failures of one caller's requests from closing a healthy provider to the others.
extension ProviderRouter {
    /// Counts these calls against their providers, if necessary after a probe.
    func count(_ failures: [ProviderGate.Pass]) {
        for pass in failures {
            if state.withLock({ $0.board.admitFailure(of: pass.provider, at: .now) }) {
                tell(state.withLock { $0.board.blame(pass, at: .now) })
                continue
            }
            Task {
                let isConfirmed = await failsProbe(pass.provider)
                tell(state.withLock { $0.board.settleFailure(pass, isConfirmed: isConfirmed, at: .now) })
            }
        }
    }

    /// Lifts the limit on calls to a suspected provider if it responds to a probe.
    func reviewSuspicion(of id: ProviderID) {
        guard !state.withLock({ $0.board.hasFailedProbe(id, at: .now) }) else { return }
        Task { _ = await failsProbe(id) }
    }

    private func failsProbe(_ id: ProviderID) async -> Bool {
        guard let provider = providers.first(where: { $0.id == id }) else { return false }
        let subject = KeyProbes.Subject(deployment: provider.deploymentID, key: 0, topic: .health)
        let verdict = await keyProbes.verdict(on: subject, until: .now + limits.longestTimeout) {
            let isHealthy = await self.probe(id) == nil
            self.tell(self.state.withLock { $0.board.probeEnded(id, isHealthy: isHealthy, at: .now) })
            return isHealthy ? .accepted : .unknown
        }
        return verdict != .accepted
    }
}
