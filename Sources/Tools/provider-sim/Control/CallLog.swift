/// What a provider has been asked, and how it went.
struct CallLog {
    struct Call {
        var milliseconds: Int
        var key: String?
        var isStreamed: Bool
        var model: String
        var outcome: Outcome
        /// With itself.
        var inFlight: Int
    }

    enum Outcome {
        case inFlight
        case completed
        /// The client's fault: a wrong key, a field that is missing.
        case refused
        /// The client went away before the end.
        case cancelled
        case faulted(Fault.Kind)

        var name: String {
            switch self {
            case .inFlight: "in_flight"
            case .completed: "completed"
            case .refused: "refused"
            case .cancelled: "cancelled"
            case .faulted(let kind): kind.rawValue
            }
        }
    }

    private(set) var calls = 0
    private var inFlight = 0
    private var greatestInFlight = 0
    private var completed = 0
    private var refused = 0
    private var faulted = 0
    private var cancelled = 0
    private var callsByKey: [String: Int] = [:]
    private var firstMilliseconds: Int?
    private var lastMilliseconds: Int?
    /// A ring, in which call n has its place at n modulo its size.
    private var remembered: [Call] = []

    /// - Returns: the call's number.
    mutating func begin(_ call: Call) -> Int {
        var call = call
        inFlight += 1
        greatestInFlight = max(greatestInFlight, inFlight)
        call.inFlight = inFlight
        if case .faulted = call.outcome { faulted += 1 }
        if let key = call.key {
            callsByKey[callsByKey.count < Limits.countedKeys || callsByKey[key] != nil ? key : "other", default: 0] += 1
        }
        firstMilliseconds = firstMilliseconds ?? call.milliseconds
        lastMilliseconds = call.milliseconds
        if remembered.count < Limits.rememberedCalls {
            remembered.append(call)
        } else {
            remembered[calls % Limits.rememberedCalls] = call
        }
        calls += 1
        return calls - 1
    }

    /// - Parameter isCancelled: the client went away before the end. A fault stays what the call is remembered for.
    mutating func end(_ number: Int, isRefused: Bool, isCancelled: Bool, wasFaulted: Bool) {
        inFlight -= 1
        if isCancelled { cancelled += 1 }
        guard !wasFaulted else { return }
        let outcome: Outcome = isCancelled ? .cancelled : isRefused ? .refused : .completed
        if !isCancelled { if isRefused { refused += 1 } else { completed += 1 } }
        guard number >= calls - Limits.rememberedCalls else { return }
        remembered[number % Limits.rememberedCalls].outcome = outcome
    }

    var summary: String {
        let keys = callsByKey.sorted { $0.key < $1.key }.map { "\(JSON.quoted($0.key)):\($0.value)" }
        let (first, last) = (firstMilliseconds.map(String.init), lastMilliseconds.map(String.init))
        return #"{"calls":\#(calls),"in_flight":\#(inFlight),"max_in_flight":\#(greatestInFlight),"#
            + #""completed":\#(completed),"refused":\#(refused),"faulted":\#(faulted),"cancelled":\#(cancelled),"#
            + #""by_key":{\#(keys.joined(separator: ","))},"#
            + #""first_call_ms":\#(first ?? "null"),"last_call_ms":\#(last ?? "null")}"#
    }

    /// Oldest first.
    var list: String {
        let oldest = remembered.count < Limits.rememberedCalls ? 0 : calls % Limits.rememberedCalls
        let lines = (remembered[oldest...] + remembered[..<oldest]).map { call in
            #"{"at_ms":\#(call.milliseconds),"key":\#(call.key.map(JSON.quoted) ?? "null"),"#
                + #""stream":\#(call.isStreamed),"model":\#(JSON.quoted(call.model)),"#
                + #""outcome":"\#(call.outcome.name)","in_flight":\#(call.inFlight)}"#
        }
        return "[" + lines.joined(separator: ",\n") + "]"
    }
}
