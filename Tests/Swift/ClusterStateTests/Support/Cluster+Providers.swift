import ClusterState
import Raft
import SwiftProtobuf

extension BreakerPolicy {
    /// The product's own: a minute, then up to ten; two successes close.
    static var standard: BreakerPolicy {
        .with {
            $0.firstWaitMilliseconds = 60_000
            $0.longestWaitMilliseconds = 600_000
            $0.successesToClose = 2
            $0.probeMilliseconds = 30_000
        }
    }
}

extension Cluster {
    /// A cluster that knows providers.
    static func withProviders(nodes: Int = 3, limits: Limits = .version1) throws -> Cluster {
        try Cluster(nodes: nodes, limits: limits, version: ClusterState.providersSince)
    }

    struct NoSuchProvider: Error { let id: String }

    func provider(_ id: String = "groq") throws -> ProviderView {
        guard let provider = state.provider(id) else { throw NoSuchProvider(id: id) }
        return provider
    }

    /// As the leader does, or an operator.
    @discardableResult
    mutating func open(
        _ id: String = "groq", observing epoch: UInt64? = nil, by operatorName: String = "",
        _ policy: BreakerPolicy = .standard
    ) throws -> Applied {
        let epoch = epoch ?? state.provider(id)?.epoch.rawValue ?? 0
        return try propose(
            .breakerOpened(
                .with {
                    $0.providerID = id
                    $0.observedEpoch = epoch
                    $0.causeCode = operatorName.isEmpty ? .consecutiveFailures : .operator
                    $0.message = "503 from \(id)"
                    $0.requestedBy = operatorName
                    $0.policy = policy
                }))
    }

    /// Opens the breaker and lets its wait pass.
    @discardableResult
    mutating func halfOpen(_ id: String = "groq") throws -> Applied {
        try open(id)
        pass(milliseconds: 60_000)
        return try fireTimers()
    }

    @discardableResult
    mutating func endProbe(_ id: String = "groq", epoch: UInt64? = nil, succeeded: Bool) throws -> Applied {
        let epoch = try epoch ?? provider(id).probe?.epoch.rawValue ?? 0
        return try propose(
            .probeEnded(
                .with {
                    $0.providerID = id
                    $0.epoch = epoch
                    $0.succeeded = succeeded
                    $0.message = succeeded ? "" : "still 503"
                }))
    }

    @discardableResult
    mutating func turn(_ change: ProviderChangeCode, _ id: String = "groq") throws -> Applied {
        try propose(
            .providerSwitched(
                .with {
                    $0.providerID = id
                    $0.changeCode = change
                    $0.requestedBy = "olga"
                    $0.reason = "as agreed"
                }))
    }

    @discardableResult
    mutating func limit(_ key: UInt64, _ id: String = "groq", milliseconds: UInt64) throws -> Applied {
        try propose(
            .keyLimited(
                .with {
                    $0.providerID = id
                    $0.key = key
                    $0.milliseconds = milliseconds
                }))
    }

    @discardableResult
    mutating func disable(_ key: UInt64, _ id: String = "groq", _ problem: KeyProblemCode = .rejected) throws -> Applied
    {
        try propose(
            .keyDisabled(
                .with {
                    $0.providerID = id
                    $0.key = key
                    $0.problemCode = problem
                    $0.message = "no such key"
                }))
    }

    @discardableResult
    mutating func spend(_ microUSD: UInt64, _ principal: String = "alice", tenant: String = "default") throws -> Applied
    {
        try request(
            .spendingReported(
                .with {
                    $0.spending = [
                        .with {
                            $0.principal = principal
                            $0.microUsd = microUSD
                            $0.inputTokens = 10
                            $0.outputTokens = 3
                            $0.calls = 1
                        }
                    ]
                }), tenant: tenant)
    }
}
