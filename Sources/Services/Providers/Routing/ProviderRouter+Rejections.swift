import JSON
import Logging
import Synchronization

/// Finds out what a provider has rejected in a request.
extension ProviderRouter {
    /// Makes the smallest change that may avoid a failure. Returns false if no change is left, or none can help.
    func advance(
        _ variants: inout RequestVariants, _ learned: inout LearnedQuirks, after failure: ProviderFailure,
        of sent: AdaptedRequest, key: ProviderKey?, until end: ContinuousClock.Instant
    ) async -> Bool {
        let provider = sent.provider
        let request = sent.request
        if let original = request.original, original.operation != .chat, failure.suggestsMissingEndpoint {
            return variants.repair(with: [.emulateEndpoint], isGeneral: true)
        }
        guard case .refused(.invalid, let text) = failure else { return false }

        if BetaFlags.areSubject(of: text), let flags = request.original?.betaFlags {
            let suspects = learned.betaFlags.suspects(among: flags, after: text)
            await probe(flags: suspects, for: request.placeholderOwner ?? "", at: provider, key: key, until: end)
            let known = withLearnedQuirks(of: provider) { $0.betaFlags }
            learned.betaFlags = known
            let unaccepted = suspects.filter { known.isAccepted[$0] != true }
            // Flags that are valid one by one may be invalid together.
            let removed = [unaccepted, suspects].first { !$0.isEmpty } ?? flags
            variants.doubtfulFlags.formUnion(removed)
            if !removed.isEmpty { return true }
        }
        if learned.learn(from: text, of: request, by: provider) {
            withLearnedQuirks(of: provider) { _ = $0.learn(from: text, of: request, by: provider) }
            return true
        }
        let repairs = RequestRepair.candidates(after: text, of: sent)
        if variants.repair(with: repairs, isGeneral: RequestRepair.isGeneral(text)) { return true }
        if variants.lowerOutputLimit(after: text, of: request, by: provider) { return true }
        return variants.simplify()
    }

    func withLearnedQuirks<Value: Sendable>(of provider: ProviderConfiguration, _ body: (inout LearnedQuirks) -> Value)
        -> Value
    {
        state.withLock { body(&$0.learned[provider.deploymentID, default: LearnedQuirks()]) }
    }

    /// Sends one probe for each unknown flag, and records the results.
    private func probe(
        flags: [String], for caller: String, at provider: ProviderConfiguration, key: ProviderKey?,
        until end: ContinuousClock.Instant
    ) async {
        let unknown = withLearnedQuirks(of: provider) { $0.betaFlags.claimProbes(of: flags, for: caller) }
        await withDiscardingTaskGroup { group in
            for flag in unknown {
                let subject = KeyProbes.Subject(deployment: provider.deploymentID, key: 0, topic: .betaFlag(flag))
                group.addTask {
                    _ = await self.keyProbes.verdict(on: subject, until: end) {
                        await self.probe(flag: flag, at: provider, key: key)
                    }
                }
            }
        }
    }

    private func probe(flag: String, at provider: ProviderConfiguration, key: ProviderKey?) async -> KeyProbes.Verdict {
        var request = probeRequest
        let body = JSONNode(provider.dialect.wire.body(request, for: provider, isStream: false))
        request.original = OriginalRequest(provider.dialect, body: body, source: [])
        request.original?.betaFlags = [flag]
        let failure = await sendProbe(request, to: provider, key: key)
        var isAccepted = true
        if case .refused(.invalid, let text) = failure, BetaFlags.areSubject(of: text) {
            isAccepted = false
            logger.notice(
                "provider rejects a beta flag; leaving it out",
                metadata: ["provider": "\(provider.id)", "model": "\(provider.modelName)", "flag": "\(flag)"])
        } else if KeyProbes.Verdict(failure) != .accepted {
            return .unknown
        }
        withLearnedQuirks(of: provider) { $0.betaFlags.record(flag, isAccepted: isAccepted) }
        return isAccepted ? .accepted : .refused
    }
}

extension ProviderFailure {
    /// Whether the server or the model may lack the endpoint. Servers respond with 404, 405 or 501, and Azure with 400.
    fileprivate var suggestsMissingEndpoint: Bool {
        if case .unknownModel = self { return true }
        if case .retryable(.serverError(status: 501), _) = self { return true }
        guard case .refused(.invalid, let text) = self else { return false }
        let wordings = [
            "status 405", "chat model", "operation does not work", "operation is unsupported", "completions api",
            "endpoint",
        ]
        return wordings.contains { text.lowercased().contains($0) }
    }
}
