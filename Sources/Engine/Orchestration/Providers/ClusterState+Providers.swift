public import ClusterState
import FoundationEssentials
public import Providers
import Raft
import SwiftProtobuf
import Telemetry
import TextEncoding

/// The words of the log in those of the providers' room, and the other way round.
extension ClusterState {
    /// Times of the cluster become times of this machine.
    func providerStandings(at moment: ContinuousClock.Instant) -> [ProviderID: ProviderStanding] {
        Dictionary(uniqueKeysWithValues: providers.map { (ProviderID($0.id), standing(of: $0, at: moment)) })
    }

    private func standing(of view: ProviderView, at moment: ContinuousClock.Instant) -> ProviderStanding {
        let breaker: ProviderStanding.Breaker =
            switch view.breaker {
            case .closed: .closed
            case .open: .open
            case .halfOpen: .halfOpen
            }
        let keys = view.record.keys.map { key -> (UInt64, ProviderStanding.Key) in
            let rest = key.limitedUntilAt > now.microseconds ? key.limitedUntilAt - now.microseconds : 0
            return (
                key.key,
                .init(limitedUntil: rest == 0 ? nil : moment + .microseconds(rest), isDisabled: key.problem != nil)
            )
        }
        let wait = view.dueAt.map { Duration.microseconds($0.microseconds - min($0.microseconds, now.microseconds)) }
        return ProviderStanding(
            breaker: breaker, dueAt: wait.map { moment + $0 }, epoch: view.epoch.rawValue, isDisabled: view.isDisabled,
            keys: Dictionary(uniqueKeysWithValues: keys))
    }
}

extension BreakerOpened {
    init(_ trip: BreakerTrip, _ policy: Providers.BreakerPolicy) {
        self.init()
        providerID = trip.provider.text
        observedEpoch = trip.epoch
        switch trip.cause {
        case .failuresInRow(let count):
            causeCode = .consecutiveFailures
            message = "\(count) failures in a row"
        case .errorRate(let percent, let calls):
            causeCode = .errorRate
            message = "\(percent) % of \(calls) calls failed"
        }
        self.policy = RecordedBreakerPolicy(policy)
    }
}

extension RecordedBreakerPolicy {
    public init(_ policy: Providers.BreakerPolicy) {
        self.init()
        firstWaitMilliseconds = UInt64(policy.firstWait / .milliseconds(1))
        longestWaitMilliseconds = UInt64(policy.longestWait / .milliseconds(1))
        successesToClose = UInt32(policy.successesToClose)
        probeMilliseconds = UInt64(policy.probeTime / .milliseconds(1))
    }
}

extension SpendingReported {
    init(_ report: SpendingReport, in state: ClusterState, at now: WallTime) {
        let month = report.tenant.hasSuffix(Quota.tenantSuffix) ? state.spendingMonth(at: now) : nil
        self.init(report, month: month, isIdentified: state.keepsReservations)
    }

    /// - Parameter isIdentified: whether to include the fields of state machine version 14.
    init(_ report: SpendingReport, month: CalendarMonth?, isIdentified: Bool) {
        self.init(report.spending, in: month)
        number = report.number
        guard isIdentified else { return }
        id.bootID = report.id.boot
        id.number = report.id.number
        running = report.running.map { account, calls in
            var row = RunningSpending()
            row.account = account
            row.principal = month?.row(of: account) ?? account
            row.bootID = calls.boot
            row.microUsd = UInt64(clamping: calls.cost.amount)
            row.timeoutMilliseconds = UInt32(clamping: Int(calls.timeout / .milliseconds(1)))
            return row
        }
    }

    init(_ amounts: [String: Providers.Spending], in month: CalendarMonth? = nil) {
        self.init()
        spending = amounts.map { principal, spent in
            .with {
                $0.principal = month?.row(of: principal) ?? principal
                $0.microUsd = UInt64(max(0, spent.cost.amount))
                $0.inputTokens = UInt64(spent.inputTokens)
                $0.outputTokens = UInt64(spent.outputTokens)
                $0.calls = UInt64(spent.calls)
            }
        }
    }
}

extension Cluster {
    /// A provider has asked that a key be left alone. Proposed by whoever hears it: the log keeps the longest wait.
    func limit(_ provider: ProviderID, key: UInt64, _ wait: Duration) {
        proposeOnce(
            .keyLimited(
                .with {
                    $0.providerID = provider.text
                    $0.key = key
                    $0.milliseconds = UInt64(max(0, wait / .milliseconds(1)))
                }))
    }

    var canEnableKeys: Bool { state.machineVersion >= ClusterState.keyRecoverySince }

    func enable(_ provider: ProviderID, key: UInt64) {
        proposeOnce(
            .keyDisabled(
                .with {
                    $0.providerID = provider.text
                    $0.key = key
                    $0.problemCode = .unspecified
                }))
    }

    func disable(_ provider: ProviderID, key: UInt64, _ problem: CredentialProblem, _ text: String) {
        // Where no probe can enable the key again, a limit lets an account without credit recover by itself.
        if problem == .exhausted, !canEnableKeys { return limit(provider, key: key, .seconds(3_600)) }
        proposeOnce(
            .keyDisabled(
                .with {
                    $0.providerID = provider.text
                    $0.key = key
                    $0.message = text.cut(toBytes: ProviderAgreement.messageBytes)
                    switch problem {
                    case .rejected: $0.problemCode = .rejected
                    case .forbidden: $0.problemCode = .forbidden
                    case .exhausted: $0.problemCode = .exhausted
                    }
                }))
    }
}
