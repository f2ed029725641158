import Egress
import FoundationEssentials
import Synchronization

/// One call to one provider.
extension ProviderRouter {
    func ask(
        _ request: ChatRequest, _ provider: ProviderConfiguration, _ key: ProviderKey?, _ deadlines: EgressDeadlines
    ) async -> ProviderCall.Answer<ChatCompletion> {
        await send(request, to: provider) { adapted in
            var answer = await exchange { () throws(ProviderFailure) in
                try ProviderCall.chat(
                    adapted.request, to: provider, key: key, isStream: false, deadlines: deadlines, limits: limits)
            } read: {
                ProviderCall.completion(
                    $0, from: provider, key: key, mayBeEmpty: request.emptyEndings, limits: limits, now: Date())
            }
            answer.result = answer.result.map { $0.cut(at: adapted.ownStops) }
            return answer
        }
    }

    /// Returns with the first token.
    func open(
        _ request: ChatRequest, _ provider: ProviderConfiguration, _ key: ProviderKey?, _ deadlines: EgressDeadlines,
        until end: ContinuousClock.Instant
    ) async -> ProviderCall.Answer<OpenStream> {
        await send(request, to: provider) { adapted in
            var wasAccepted = false
            do throws(ProviderFailure) {
                let call = try ProviderCall.chat(
                    adapted.request, to: provider, key: key, isStream: true, deadlines: deadlines, limits: limits)
                let stream = try await OpenStream.open(
                    call, provider, key, mayBeEmpty: request.emptyEndings, stops: adapted.ownStops, client: client,
                    limits: limits, until: end, accepted: { wasAccepted = true })
                return ProviderCall.Answer(result: .success(stream), wasAccepted: true)
            } catch {
                return ProviderCall.Answer(result: .failure(error), wasAccepted: wasAccepted)
            }
        }
    }

    /// Redacts and adapts a request, and sends it. If the provider rejects its tools, its token limit or the client's further parameters,
    /// it is sent again without them; vendors do not bill a rejection.
    private func send<Value>(
        _ request: ChatRequest, to provider: ProviderConfiguration,
        _ call: (AdaptedRequest) async -> ProviderCall.Answer<Value>
    ) async -> ProviderCall.Answer<Value> {
        do throws(ProviderFailure) {
            let permitted = try hooks.outgoing(request, provider.id)
            var learned = state.withLock { $0.learned[provider.id] } ?? LearnedQuirks()
            var adapted = try AdaptedRequest(
                permitted, for: provider, quirks: learned.applied(to: provider.quirks, for: request))
            var answer = await call(adapted)
            while let text = answer.rejection, learned.learn(from: text, of: adapted.request, by: provider) {
                state.withLock { $0.learned[provider.id] = learned }
                adapted = try AdaptedRequest(
                    permitted, for: provider, quirks: learned.applied(to: provider.quirks, for: request))
                answer = await call(adapted)
            }
            if answer.rejection != nil, adapted.request.extras?.members.isEmpty == false {
                adapted.dropExtras()
                answer = await call(adapted)
            }
            answer.changes = RequestChanges(dropped: adapted.dropped, isRedacted: permitted != request)
            return answer
        } catch {
            return ProviderCall.Answer(result: .failure(error))
        }
    }

    func exchange<Value>(
        _ make: () throws(ProviderFailure) -> EgressRequest, read: (EgressReply) -> ProviderCall.Answer<Value>
    ) async -> ProviderCall.Answer<Value> {
        var answer: ProviderCall.Answer<Value>
        var wasAccepted = false
        do throws(ProviderFailure) {
            let request = try make()
            do throws(EgressError) {
                answer = read(try await client.collect(request) { wasAccepted = (200..<300).contains($0) })
            } catch {
                throw ProviderFailure(error)
            }
        } catch {
            answer = ProviderCall.Answer(result: .failure(error))
        }
        answer.wasAccepted = wasAccepted
        return answer
    }
}

extension ProviderCall.Answer {
    /// The provider's message, if it rejected the request as invalid.
    fileprivate var rejection: String? {
        if !wasAccepted, case .failure(.refused(.invalid, let text)) = result { text } else { nil }
    }
}
