import Synchronization

/// Which providers a request tries, and in which order.
extension ProviderRouter {
    struct Candidate: Sendable {
        let id: ProviderID
        let modelName: String
        let weight: Int?
        let isAllowed: Bool
        let measure: RoutingMeasure
        let plan: CallPlan.Candidate
    }

    func candidates(for call: RoutedCall) throws(RoutingError) -> [Candidate] {
        var (found, strategy) = state.withLock { state in
            state.hedges.requestBegan(percent: state.settings.hedgePercent)
            let gates = state.board.gates
            let able = gates.indices.compactMap { Self.candidate(at: gates[$0], rank: $0, for: call, state.settings) }
            return (able, call.options.strategy ?? state.settings.strategy)
        }
        guard !found.isEmpty else { throw .noProvider }
        found.removeAll { !$0.isAllowed }
        guard !found.isEmpty else { throw call.modelRefusal(settings) }
        guard found.count > 1 else { return found }
        if call.options.keepsOrder, let chain = call.options.providers {
            found = chain.compactMap { id in found.first { $0.id == id } }
        } else {
            if strategy != .qualityFirst { found = strategy.order(found.map(\.measure)).map { found[$0] } }
            Self.applyWeights(to: &found, for: call)
        }
        if let first = found.firstIndex(where: { $0.id == call.options.preferred }) {
            found.insert(found.remove(at: first), at: 0)
        }
        return found
    }

    private static func candidate(
        at gate: ProviderGate, rank: Int, for call: RoutedCall, _ settings: RouterSettings
    ) -> Candidate? {
        let id = gate.provider.id
        guard call.options.providers?.contains(id) ?? true else { return nil }
        return gate.provider.withModel(call.chosenModel(at: id)) { provider in
            guard let name = call.kind == .embeddings ? provider.embeddingModel : provider.modelName else { return nil }
            let cost = provider.price(of: call.kind).cost(of: call.estimate)
            return Candidate(
                id: id, modelName: name, weight: provider.weight, isAllowed: call.isAllowed(at: provider, settings),
                measure: RoutingMeasure(rank: rank, expectedTime: gate.latency.expectedTime(call.kind), cost: cost),
                plan: CallPlan.Candidate(
                    contextTokens: provider.contextTokens, hedgeAfter: gate.latency.hedgeAfter(call.kind),
                    keys: provider.keys.count,
                    isAvailable: !gate.standing.isDisabled && gate.standing.breaker == .closed))
        }
    }

    /// The weighted deployments of one model exchange their places. Every other candidate keeps its place.
    private static func applyWeights(to candidates: inout [Candidate], for call: RoutedCall) {
        let weighted = candidates.indices.filter { candidates[$0].weight != nil }
        guard weighted.count > 1 else { return }
        let affinity = call.options.affinity ?? Affinity(conversation: call.conversation)
        let original = candidates
        let ranks = original.map { affinity.rank(of: $0.id, weight: $0.weight ?? 1) }
        for places in Dictionary(grouping: weighted, by: { original[$0].modelName }).values {
            for (place, source) in zip(places, places.sorted { ranks[$0] < ranks[$1] }) {
                candidates[place] = original[source]
            }
        }
    }
}

extension RoutedCall {
    /// Returns nil for the provider's default configuration, which also serves embeddings.
    func chosenModel(at provider: ProviderID) -> String? { kind == .embeddings ? nil : options.models[provider] }
}
