/// The typed view of what the schema keeps as numbers, as in `Records.swift`.
extension ProviderRecord {
    /// A provider of which nothing is known.
    static var unknown: ProviderRecord {
        var record = ProviderRecord()
        record.state = .closed
        return record
    }

    public internal(set) var state: BreakerState {
        get {
            guard let state = BreakerState(stateCode) else {
                preconditionFailure("records in the state have known states")
            }
            return state
        }
        set { stateCode = BreakerStateCode(newValue) }
    }

    /// Nil if the breaker never changed.
    public internal(set) var cause: BreakerCause? {
        get { BreakerCause(causeCode) }
        set { causeCode = newValue.flatMap { BreakerCauseCode(rawValue: Int($0.rawValue)) } ?? .unspecified }
    }

    /// What apply relies on. Checked on what comes from outside.
    var isSound: Bool {
        guard let state = BreakerState(stateCode),
            causeCode == .unspecified || cause != nil, zip(keys, keys.dropFirst()).allSatisfy({ $0.key < $1.key }),
            keys.allSatisfy({ $0.problemCode == .unspecified || $0.problem != nil })
        else { return false }
        switch state {
        case .closed: return dueAt == 0 && !hasProbe
        case .open: return dueAt != 0 && !hasProbe && policy.problem == nil
        case .halfOpen:
            return policy.problem == nil && successes < policy.successesToClose
                && (dueAt != 0 || hasDisablement && !hasProbe)
        }
    }
}

extension BreakerStateCode {
    init(_ state: BreakerState) {
        switch state {
        case .closed: self = .closed
        case .open: self = .open
        case .halfOpen: self = .halfOpen
        }
    }
}

extension BreakerState {
    /// Nil for what is no state.
    public init?(_ code: BreakerStateCode) {
        switch code {
        case .closed: self = .closed
        case .open: self = .open
        case .halfOpen: self = .halfOpen
        case .unspecified, .UNRECOGNIZED: return nil
        }
    }
}

extension BreakerCause {
    /// Nil for what is no cause.
    public init?(_ code: BreakerCauseCode) {
        guard let cause = UInt8(exactly: code.rawValue).flatMap({ BreakerCause(rawValue: $0) }) else { return nil }
        self = cause
    }
}

extension ProviderKey {
    /// Nil if it is only limited.
    public var problem: KeyProblem? { KeyProblem(problemCode) }
    /// When it may be used again, if nothing else is wrong with it.
    public var limitedUntil: ClusterTime { ClusterTime(microseconds: limitedUntilAt) }

    /// There is no reason to remember it any more.
    func isFree(at now: ClusterTime) -> Bool { problem == nil && limitedUntil <= now }
}

extension KeyProblem {
    /// Nil for what is no problem.
    public init?(_ code: KeyProblemCode) {
        guard let problem = UInt8(exactly: code.rawValue).flatMap({ KeyProblem(rawValue: $0) }) else { return nil }
        self = problem
    }
}

extension BreakerPolicy {
    private static let dayMilliseconds: UInt64 = 24 * 60 * 60 * 1_000

    /// The first field outside its range, nil if there is none.
    var problem: String? {
        if !(1...Self.dayMilliseconds).contains(firstWaitMilliseconds) { return "policy.first_wait_milliseconds" }
        if !(firstWaitMilliseconds...Self.dayMilliseconds).contains(longestWaitMilliseconds) {
            return "policy.longest_wait_milliseconds"
        }
        if !(1...10).contains(successesToClose) { return "policy.successes_to_close" }
        if !(1...10 * 60 * 1_000).contains(probeMilliseconds) { return "policy.probe_milliseconds" }
        return nil
    }

    /// How long the breaker stays open when it has opened so many times in a row: twice as long each time, up to the longest.
    func waitMilliseconds(opening: UInt32) -> UInt64 {
        precondition(opening > 0, "openings count from 1")
        let doublings = min(opening - 1, 63)
        return firstWaitMilliseconds > longestWaitMilliseconds >> doublings
            ? longestWaitMilliseconds : firstWaitMilliseconds << doublings
    }
}
