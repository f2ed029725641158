import Synchronization

/// One provider: how it behaves, and what it has been asked.
final class Provider: Sendable {
    let name: String
    private let seed: UInt64
    private let state: Mutex<State>

    private struct State {
        var behaviour: Behaviour
        var random: SplitMix64
        var callsOfBehaviour = 0
        var log = CallLog()
        /// Of the log: a call that began in one is not ended in the next.
        var generation = 0
        var last: Request?
    }

    /// A call that is being answered.
    struct Ticket {
        let provider: Provider
        let number: Int
        let generation: Int
        let behaviour: Behaviour
        let fault: Fault?
        /// Nil where the model speaks for itself.
        let reply: PlannedReply?
    }

    init(_ name: String, seed: UInt64, behaviour: Behaviour) {
        self.name = name
        self.seed = seed ^ Words.seed(of: name.utf8)
        state = Mutex(State(behaviour: behaviour, random: SplitMix64(state: self.seed)))
    }

    /// Counts a call and draws what happens to it.
    func begin(_ request: Request, key: String?, model: String, isStreamed: Bool, milliseconds: Int) -> Ticket {
        state.withLock { state in
            let call = state.callsOfBehaviour
            state.callsOfBehaviour += 1
            let fault = state.behaviour.faults.first { $0.applies(to: call, random: &state.random) }
            let outcome = fault.map { CallLog.Outcome.faulted($0.kind) }
            let number = state.log.begin(
                CallLog.Call(
                    milliseconds: milliseconds, key: key, isStreamed: isStreamed, model: model,
                    outcome: outcome ?? .inFlight, inFlight: 0))
            state.last = request
            let replies = state.behaviour.replies
            return Ticket(
                provider: self, number: number, generation: state.generation, behaviour: state.behaviour,
                fault: fault, reply: call < replies.count ? replies[call] : nil)
        }
    }

    func end(_ ticket: Ticket, isRefused: Bool, isCancelled: Bool) {
        state.withLock { state in
            guard ticket.generation == state.generation else { return }
            state.log.end(
                ticket.number, isRefused: isRefused, isCancelled: isCancelled, wasFaulted: ticket.fault != nil)
        }
    }

    func behave(_ behaviour: Behaviour) {
        state.withLock { state in
            state.behaviour = behaviour
            state.callsOfBehaviour = 0
            state.random = SplitMix64(state: seed)
        }
    }

    /// Healthy, and never asked anything.
    func reset() {
        behave(Behaviour())
        state.withLock { state in
            state.log = CallLog()
            state.generation += 1
            state.last = nil
        }
    }

    var summary: String { state.withLock { $0.log.summary } }
    var calls: String { state.withLock { $0.log.list } }
    var last: Request? { state.withLock { $0.last } }
}

struct SplitMix64: RandomNumberGenerator {
    var state: UInt64

    mutating func next() -> UInt64 {
        state &+= 0x9e37_79b9_7f4a_7c15
        var mixed = state
        mixed = (mixed ^ (mixed >> 30)) &* 0xbf58_476d_1ce4_e5b9
        mixed = (mixed ^ (mixed >> 27)) &* 0x94d0_49bb_1331_11eb
        return mixed ^ (mixed >> 31)
    }
}
