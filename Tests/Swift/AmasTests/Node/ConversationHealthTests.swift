import APISupport
import ClusterState
import Telemetry
import Testing

@testable import Node

@Suite("The health of conversations")
struct ConversationHealthTests {
    private static let nowSeconds: UInt64 = 1_000

    private func health(unreadable: Int = 0, _ change: (inout ConversationFaults) -> Void) -> ConversationHealth {
        var faults = ConversationFaults()
        change(&faults)
        let now = WallTime(microsecondsSince1970: Int64(Self.nowSeconds) * 1_000_000)
        return ConversationHealth(faults: faults, unreadable: unreadable, now: now)
    }

    private func wall(secondsAgo: UInt64) -> UInt64 { (Self.nowSeconds - secondsAgo) * 1_000_000 }

    @Test("short waits are no fault")
    func shortWaits() {
        let busy = health {
            $0.loading = 3
            $0.waitingSince = [.database: wall(secondsAgo: 5), .worker: wall(secondsAgo: 60)]
        }
        #expect(busy.component.status == .ok && busy.component.detail == nil)
        #expect(busy.waitSeconds(for: .database) == 5 && busy.waitSeconds(for: .worker) == 60)
    }

    @Test("a wait that began after this node's time counts as 0")
    func clockBehind() {
        #expect(health { $0.waitingSince[.worker] = .max }.waitSeconds(for: .worker) == 0)
    }

    @Test("each fault is named with its remedy")
    func faults() {
        let slowLoad = health {
            $0.loading = 2
            $0.waitingSince[.database] = wall(secondsAgo: 6)
        }
        let cases: [(health: ConversationHealth, phrases: [String])] = [
            (health { $0.isRestoreUnaccepted = true }, ["All conversations", "accept-loss --all", "task resume"]),
            (health { $0.lost = 1 }, ["1 conversation,", "accept-loss --all"]),
            (health { $0.hasUncountedLosses = true }, ["an unknown number", "accept-loss --all"]),
            (health(unreadable: 2) { $0.loading = 2 }, ["2 conversations with unreadable rows", "keyring"]),
            (slowLoad, ["2 conversations still loading", "PostgreSQL"]),
            (health { $0.waitingSince[.worker] = wall(secondsAgo: 61) }, ["for a worker", "amas queues"]),
        ]
        for (health, phrases) in cases {
            let component = health.component
            #expect(component.status == .degraded)
            for phrase in phrases { #expect(component.detail?.contains(phrase) == true, "\(phrase)") }
        }
    }

    @Test("an unreadable conversation is not also reported as loading")
    func unreadableOnly() {
        let stuck = health(unreadable: 1) {
            $0.loading = 1
            $0.waitingSince[.database] = wall(secondsAgo: 600)
        }
        #expect(stuck.component.detail?.contains("still loading") == false)
    }
}
