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
            let able = state.board.providers.indices.compactMap { Self.candidate(ranked: $0, for: call, in: state) }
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

    private static func candidate(ranked rank: Int, for call: RoutedCall, in state: borrowing State) -> Candidate? {
        let configured = state.board.providers[rank]
        let id = configured.id
        guard call.options.providers?.contains(id) ?? true,
            let provider = configured.serving(call.chosenModel(at: id)),
            let name = call.kind == .embeddings ? provider.embeddingModel : provider.modelName
        else { return nil }
        let outlook = state.board.outlook(of: rank, call.kind)
        let cost = provider.price(of: call.kind).cost(of: call.estimate)
        return Candidate(
            id: id, modelName: name, weight: provider.weight, isAllowed: call.isAllowed(at: provider, state.settings),
            measure: RoutingMeasure(rank: rank, expectedTime: outlook.expectedTime, cost: cost),
            plan: CallPlan.Candidate(
                contextTokens: provider.contextTokens, hedgeAfter: outlook.hedgeAfter, keys: provider.keys.count,
                isAvailable: outlook.isAvailable))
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
