import Egress
import Synchronization

/// Shows the text of one of a request's calls while it is written. Hedged calls run side by side, so the first that has
/// text is followed until it fails.
final class DraftFollower: Sendable {
    private let followed = Mutex<ProviderID?>(nil)
    private let show: @Sendable (String) -> Void

    init(show: @escaping @Sendable (String) -> Void) { self.show = show }

    func update(_ text: String, from provider: ProviderID) {
        followed.withLock { followed in
            if followed == nil { followed = provider }
            if followed == provider { show(text) }
        }
    }

    func abandon(_ provider: ProviderID) {
        followed.withLock { followed in
            guard followed == provider else { return }
            followed = nil
            show("")
        }
    }
}

extension ProviderRouter {
    /// Collects a streamed response. To the router it is a whole one, so another provider can take over at any point.
    func ask(
        _ request: ChatRequest, _ provider: ProviderConfiguration, _ key: ProviderKey?, _ deadlines: EgressDeadlines,
        showing drafts: DraftFollower?
    ) async -> ProviderCall.Answer<ChatCompletion> {
        // A stream without token counts could only be booked at an estimate.
        guard let drafts, provider.quirks.asksForStreamUsage else {
            return await ask(request, provider, key, deadlines)
        }
        let opened = await open(request, provider, key, deadlines, until: .now + deadlines.total)
        if !opened.wasAccepted, case .failure(let failure) = opened.result, failure.rejectsStreaming {
            return await ask(request, provider, key, deadlines)
        }
        var answer = ProviderCall.Answer(
            result: opened.result.map { _ in ChatCompletion() }, usage: opened.usage, wasAccepted: opened.wasAccepted,
            changes: opened.changes, requestID: opened.requestID)
        guard case .success(let stream) = opened.result else { return answer }
        do throws(ProviderFailure) {
            var completion = ChatCompletion()
            while let events = try await stream.next() {
                for event in events { completion.append(event) }
                if !completion.text.isEmpty { drafts.update(completion.text, from: provider.id) }
            }
            answer.result = .success(completion)
        } catch {
            drafts.abandon(provider.id)
            answer.result = .failure(error)
        }
        answer.usage = stream.usage(estimatedInput: request.estimatedTokens)
        return answer
    }
}

extension ProviderFailure {
    /// Some models and accounts may not stream. No vendor has an error code for that.
    fileprivate var rejectsStreaming: Bool {
        detail.lowercased().split { !$0.isLetter }.contains { $0.hasPrefix("stream") }
    }
}
