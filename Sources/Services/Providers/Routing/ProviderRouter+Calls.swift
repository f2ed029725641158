import Logging
import Egress
import FoundationEssentials
import Synchronization

/// One call to one provider.
extension ProviderRouter {
    func ask(
        _ request: ChatRequest, _ provider: ProviderConfiguration, _ key: ProviderKey?, _ deadlines: EgressDeadlines
    ) async -> ProviderCall.Answer<ChatCompletion> {
        await send(request, to: provider, key: key, isStream: false, until: .now + deadlines.total) { adapted in
            let provider = adapted.provider
            var answer = await exchange { () throws(ProviderFailure) in
                try ProviderCall.chat(
                    adapted.request, to: provider, key: key, isStream: false, deadlines: deadlines, limits: limits)
            } read: { reply in
                var answer = ProviderCall.completion(
                    reply, from: provider, key: key, mayBeEmpty: adapted.emptyEndings(of: request), limits: limits,
                    now: Date())
                if !adapted.isTranslated, case .success(var completion) = answer.result {
                    completion.original = reply.body
                    answer.result = .success(completion)
                }
                return answer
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
        await send(request, to: provider, key: key, isStream: true, until: end) { adapted in
            let provider = adapted.provider
            do throws(ProviderFailure) {
                let call = try ProviderCall.chat(
                    adapted.request, to: provider, key: key, isStream: true, deadlines: deadlines, limits: limits)
                return await OpenStream.open(
                    call, provider, key, mayBeEmpty: adapted.emptyEndings(of: request), stops: adapted.ownStops,
                    isForwarded: !adapted.isTranslated, client: client,
                    limits: limits, until: end)
            } catch {
                return ProviderCall.Answer(result: .failure(error))
            }
        }
    }

    /// Sends a request, and after each rejection its next variant.
    private func send<Value>(
        _ request: ChatRequest, to provider: ProviderConfiguration, key: ProviderKey?, isStream: Bool,
        until end: ContinuousClock.Instant, _ call: (AdaptedRequest) async -> ProviderCall.Answer<Value>
    ) async -> ProviderCall.Answer<Value> {
        do throws(ProviderFailure) {
            var learned = state.withLock { $0.learned[provider.deploymentID] } ?? LearnedQuirks()
            let knownRepairs = learned.repairs.repairs(for: request)
            var variants = RequestVariants(request, repairs: knownRepairs)
            var sent = try variants.prepare(for: provider, learned: learned, hooks: hooks)
            var answer = await call(sent.adapted)
            while !answer.wasAccepted, case .failure(let failure) = answer.result {
                let rejected = sent.adapted
                guard await advance(&variants, &learned, after: failure, of: rejected, key: key, until: end) else {
                    break
                }
                sent = try variants.prepare(for: provider, learned: learned, hooks: hooks)
                if sent.adapted.isSent(like: rejected, isStream: isStream) { continue }
                logger.info(
                    "provider rejected the request; sending a simpler one",
                    metadata: ["provider": "\(provider.id)", "error": "\(failure.detail)"])
                answer = await call(sent.adapted)
            }
            if !answer.wasAccepted, case .failure(.refused(.contextLength, _)) = answer.result,
                variants.lowerDefaultLimit(of: sent.adapted.request)
            {
                sent = try variants.prepare(for: provider, learned: learned, hooks: hooks)
                answer = await call(sent.adapted)
            }
            if answer.wasAccepted, variants.generalRepairs != knownRepairs {
                withLearnedQuirks(of: provider) { $0.repairs.remember(variants.generalRepairs, for: request) }
            }
            answer.changes = sent.changes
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
