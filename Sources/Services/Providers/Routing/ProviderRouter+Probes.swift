import Egress
import FoundationEssentials
import Logging
import Synchronization

/// Small calls that show whether a provider, a model or a key works.
extension ProviderRouter {
    /// Probes a provider, whatever the state of its circuit breaker.
    /// - Returns: nil if it is healthy. A provider that refuses the call or limits its rate is healthy.
    public func probe(_ id: ProviderID) async -> ProviderFailure? {
        // Nodes may have different configurations for a moment.
        guard let provider = providers.first(where: { $0.id == id }) else {
            return .retryable(.overloadedHere, "this node does not know the provider")
        }
        let failure = await sendProbe(probeRequest, to: provider, key: usableKey(of: provider))
        return failure?.isFaultOfProvider == true ? failure : nil
    }

    /// Starts to reread the key files, and to probe the disabled keys that are due. Call it about once a second.
    /// - Parameter canEnable: whether ``ProviderNotice/keyAccepted(_:key:)`` has an effect. If not, no key is probed.
    public func maintainKeys(canEnable: Bool) {
        Task { await rereadKeyFiles() }
        guard canEnable else { return }
        for (provider, key) in state.withLock({ $0.board.takeKeysToProbe(at: .now) }) {
            Task {
                let verdict = await verdict(on: key, at: provider, until: .now + limits.longestTimeout)
                guard verdict == .accepted || verdict == .modelUnavailable else { return }
                logger.notice("disabled provider key passed a probe", metadata: ["provider": "\(provider.id)"])
                hooks.notice(.keyAccepted(provider.id, key: key?.fingerprint ?? 0))
            }
        }
    }

    /// A failure that would take a key or a model from all callers stands only if a probe fails too.
    /// Otherwise the request caused it, as when a content filter responds with 403.
    func verified(
        _ failure: ProviderFailure, of asked: AskedProvider, until end: ContinuousClock.Instant
    ) async -> ProviderFailure {
        let isChat = asked.pass.kind != .embeddings
        switch failure {
        case .credential(let problem, let text):
            switch await verdict(on: asked.pass.key, at: asked.provider, until: end) {
            case .refused, .replaced: return failure
            case .accepted where problem == .forbidden: return .refused(.invalid, "status 403: \(text)")
            case .modelUnavailable where isChat: return .unknownModel(text)
            case .accepted, .modelUnavailable, .limited, .unknown: return .refused(.accountLimit, text)
            }
        case .unknownModel(let text) where isChat:
            switch await verdict(on: asked.pass.key, at: asked.provider, until: end) {
            case .modelUnavailable: return failure
            case .accepted: return .refused(.invalid, text)
            case .refused, .replaced, .limited, .unknown: return .refused(.accountLimit, text)
            }
        case .limited(let kind, let wait?, let text)
        where kind != .request && (wait > ModelPause.longestUnconfirmed || asked.wasLimited):
            guard case .limited(let confirmed) = await probeRateLimit(of: asked, until: end) else {
                return .limited(.request, retryAfter: wait, text)
            }
            return .limited(kind, retryAfter: min(wait, confirmed ?? ModelPause.longestUnconfirmed), text)
        case .unknownModel, .retryable, .limited, .refused, .denied, .cancelled: return failure
        }
    }

    private func verdict(
        on key: ProviderKey?, at provider: ProviderConfiguration, until end: ContinuousClock.Instant
    ) async -> KeyProbes.Verdict {
        let subject = KeyProbes.Subject(deployment: provider.deploymentID, key: key?.fingerprint ?? 0)
        return await keyProbes.verdict(on: subject, until: end) { await self.probe(key, at: provider) }
    }

    private func probeRateLimit(of asked: AskedProvider, until end: ContinuousClock.Instant) async -> KeyProbes.Verdict
    {
        let subject = KeyProbes.Subject(
            deployment: asked.provider.deploymentID, key: asked.pass.pauseID, topic: .rateLimit)
        return await keyProbes.verdict(on: subject, until: min(end, .now + ModelPause.confirmationTime)) {
            KeyProbes.Verdict(await self.sendProbe(like: asked))
        }
    }

    /// Whether the provider of a running call responds to a probe in time, if only with a refusal. A busy provider
    /// may queue the probe, so a response to another call in the second half of the wait counts too.
    func isResponsive(_ asked: AskedProvider, until end: ContinuousClock.Instant) async -> Bool {
        let halfway = asked.pass.start + (end - asked.pass.start) / 2
        let subject = KeyProbes.Subject(deployment: asked.provider.deploymentID, key: asked.pass.pauseID, topic: .hang)
        let verdict = await keyProbes.verdict(on: subject, until: end) {
            await self.sendProbe(like: asked)?.isFaultOfProvider == true ? .unknown : .accepted
        }
        return verdict == .accepted || state.withLock { $0.board.hasResponded(asked.provider.id, since: halfway) }
    }

    /// Disables the key if the provider refuses it.
    private func probe(_ key: ProviderKey?, at provider: ProviderConfiguration) async -> KeyProbes.Verdict {
        await rereadKeyFiles()
        guard let current = providers.first(where: { $0.id == provider.id }), key.map(current.keys.contains) ?? true
        else { return .replaced }
        let failure = await sendProbe(probeRequest, to: provider, key: key)
        guard case .credential(let problem, let text) = failure else { return KeyProbes.Verdict(failure) }
        // A key may have permission or credit for some models only.
        for other in current.allModels where problem != .rejected && other.model != provider.model {
            switch KeyProbes.Verdict(await sendProbe(probeRequest, to: other, key: key)) {
            case .accepted: return .modelUnavailable
            case .limited, .unknown: return .unknown
            case .refused, .modelUnavailable, .replaced: continue
            }
        }
        logger.notice("provider key failed a probe", metadata: ["provider": "\(provider.id)", "error": "\(text)"])
        let fingerprint = key?.fingerprint ?? 0
        state.withLock { $0.board.disable(key: fingerprint, of: provider.id, at: .now) }
        hooks.notice(.keyRefused(provider.id, key: fingerprint, problem, text))
        return .refused
    }

    var probeRequest: ChatRequest {
        ChatRequest([ChatMessage(.user, "Say ok.")], maximumOutputTokens: limits.probeTokens)
    }

    func sendProbe(_ request: ChatRequest, to provider: ProviderConfiguration, key: ProviderKey?) async
        -> ProviderFailure?
    {
        await bookedProbe(.unary, at: provider) { deadlines in
            await exchange { () throws(ProviderFailure) in
                try ProviderCall.chat(
                    request, to: provider, key: key, isStream: false, deadlines: deadlines, limits: limits)
            } read: {
                ProviderCall.completion($0, from: provider, key: key, limits: limits, now: Date())
            }
        }
    }

    /// Probes the model and the key of a call.
    private func sendProbe(like asked: AskedProvider) async -> ProviderFailure? {
        guard asked.pass.kind == .embeddings else {
            return await sendProbe(probeRequest, to: asked.provider, key: asked.pass.key)
        }
        return await bookedProbe(.embeddings, at: asked.provider) {
            await ask(EmbeddingRequest(["Say ok."]), asked.provider, asked.pass.key, $0)
        }
    }

    private func bookedProbe<Value>(
        _ kind: ProviderGate.CallKind, at provider: ProviderConfiguration,
        _ call: (EgressDeadlines) async -> ProviderCall.Answer<Value>
    ) async -> ProviderFailure? {
        var deadlines = provider.deadlines
        deadlines.total = min(deadlines.total, policy.probeTime)
        let start = ContinuousClock.now
        let answer = await call(deadlines)
        var failure: ProviderFailure?
        if case .failure(let error) = answer.result { failure = error }
        let account = SpendingAccount(principal: "(probe)")
        book(
            answer.usage, failure: failure, requestID: answer.requestID, of: provider, kind: kind, since: start,
            for: account)
        return failure
    }
}

extension KeyProbes.Verdict {
    init(_ failure: ProviderFailure?) {
        switch failure {
        // A model may spend the probe's few tokens on reasoning, or reject so small a limit.
        case nil, .retryable(.cutAnswer, _), .retryable(.emptyAnswer, _), .refused(.invalid, _): self = .accepted
        case .credential: self = .refused
        case .unknownModel: self = .modelUnavailable
        case .limited(_, let wait, _): self = .limited(retryAfter: wait)
        case .retryable, .refused, .denied, .cancelled: self = .unknown
        }
    }
}
