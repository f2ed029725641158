import ClusterState
import Raft
import SwiftProtobuf
import TestSupport

extension CommandGenerator {
    /// About a few providers, more than the tight limits keep.
    mutating func providerCommand(_ state: ClusterState) -> Command.OneOf_Body {
        let id = random.chance(98) ? "p\(random.below(5))" : ["", "P", "p p", "é"][random.below(4)]
        let known = state.provider(id)
        switch random.below(12) {
        case 0, 1, 2: return .breakerOpened(opening(of: id, known))
        case 3, 4, 5, 6:
            let probed = state.providers.filter { $0.probe != nil }.randomElement(using: &random)
            var command = ProbeEnded()
            command.providerID = probed?.id ?? id
            command.epoch = random.chance(95) ? probed?.probe?.epoch.rawValue ?? 0 : UInt64(random.below(500))
            command.succeeded = random.chance(60)
            return .probeEnded(command)
        case 7:
            var command = ProviderSwitched()
            command.providerID = id
            command.changeCode = ProviderChangeCode(rawValue: random.below(6)) ?? .reset
            command.requestedBy = random.chance(95) ? "olga" : ""
            return .providerSwitched(command)
        case 8, 9:
            var command = KeyLimited()
            command.providerID = id
            command.key = UInt64(random.below(4))
            command.milliseconds = random.chance(95) ? UInt64(random.below(100_000)) : random.next()
            return .keyLimited(command)
        case 10:
            var command = KeyDisabled()
            command.providerID = id
            command.key = UInt64(random.below(4))
            command.problemCode = KeyProblemCode(rawValue: random.below(5)) ?? .rejected
            return .keyDisabled(command)
        default: return .spendingReported(spending(isIdentified: state.keepsReservations))
        }
    }

    private mutating func opening(of id: String, _ known: ProviderView?) -> BreakerOpened {
        var command = BreakerOpened()
        command.providerID = id
        command.observedEpoch = random.chance(90) ? known?.epoch.rawValue ?? 0 : UInt64(random.below(500))
        command.causeCode = BreakerCauseCode(rawValue: random.chance(95) ? 1 + random.below(2) : 4) ?? .errorRate
        command.requestedBy = command.causeCode == .operator && random.chance(80) ? "olga" : ""
        command.policy.firstWaitMilliseconds = UInt64(1 + random.below(1_000))
        command.policy.longestWaitMilliseconds = UInt64(random.chance(95) ? 5_000 : 500)
        command.policy.successesToClose = UInt32(random.below(random.chance(95) ? 2 : 12) + 1)
        command.policy.probeMilliseconds = UInt64(random.chance(98) ? 20_000 : 0)
        return command
    }

    private mutating func spending(isIdentified: Bool) -> SpendingReported {
        var command = SpendingReported()
        for _ in 0..<random.below(random.chance(95) ? 3 : 5) {
            var spending = Spending()
            spending.principal = "u\(random.below(6))"
            spending.microUsd = random.chance(98) ? UInt64(random.below(1_000)) : .max
            spending.calls = 1
            command.spending.append(spending)
        }
        guard isIdentified else { return command }
        command.id.bootID = UInt64(1 + random.below(3))
        command.id.number = UInt64(random.below(1_000))
        for _ in 0..<random.below(3) {
            var running = RunningSpending()
            running.account = "u\(random.below(6))"
            running.principal = running.account
            running.bootID = command.id.bootID
            running.microUsd = UInt64(random.below(3) * 100)
            running.timeoutMilliseconds = UInt32(random.below(60_000))
            command.running.append(running)
        }
        return command
    }
}
