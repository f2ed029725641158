import Synchronization

/// The providers by name. One is made when it is first spoken of.
final class ProviderTable: Sendable {
    private let seed: UInt64
    private let state = Mutex(State())

    private struct State {
        var providers: [String: Provider] = [:]
        /// Of those that are yet to be made.
        var behaviour = Behaviour()
    }

    init(seed: UInt64) {
        self.seed = seed
    }

    /// Nil if there are ``Limits/providers`` others.
    subscript(name: String) -> Provider? {
        state.withLock { state in
            if let provider = state.providers[name] { return provider }
            guard state.providers.count < Limits.providers else { return nil }
            let provider = Provider(name, seed: seed, behaviour: state.behaviour)
            state.providers[name] = provider
            return provider
        }
    }

    /// By name.
    var all: [Provider] { state.withLock { $0.providers.values.sorted { $0.name < $1.name } } }

    func behave(_ behaviour: Behaviour) {
        state.withLock { state in
            state.behaviour = behaviour
            for provider in state.providers.values { provider.behave(behaviour) }
        }
    }

    func reset() {
        state.withLock { state in
            state.behaviour = Behaviour()
            for provider in state.providers.values { provider.reset() }
        }
    }
}
