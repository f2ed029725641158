import APISupport
import ClusterState
import Telemetry

/// The component `conversations` of `/api/v1/health`. It names no agent or key, because the route needs no login.
struct ConversationHealth: Sendable {
    /// A load normally takes milliseconds.
    private static let toleratedLoadSeconds = 5
    private static let toleratedWorkerSeconds = 60
    private static let lossRemedy =
        "Run amas conversations accept-loss --all, and then amas task resume --error accept-loss."

    var faults: ConversationFaults
    /// The loading conversations that this node has failed to decrypt. Only the leader tries.
    var unreadable: Int
    var now: WallTime

    /// The longest time that a turn has waited for the resource; 0 if none waits.
    func waitSeconds(for resource: ConversationFaults.Resource) -> Double {
        guard let since = faults.waitingSince[resource] else { return 0 }
        return max(0, Double(now.microsecondsSince1970) - Double(since)) / 1e6
    }

    var component: ComponentHealth {
        let problems = [lossProblem, unreadableProblem, loadProblem, workerProblem].compactMap { $0 }
        return ComponentHealth(
            name: "conversations", status: problems.isEmpty ? .ok : .degraded,
            detail: problems.isEmpty ? nil : problems.joined(separator: " "),
            figures: [
                ("lost", Double(faults.lost)), ("unreadable", Double(unreadable)), ("loading", Double(faults.loading)),
            ])
    }

    private var lossProblem: String? {
        if faults.isRestoreUnaccepted {
            return "All conversations count as lost after a restore, so their turns fail with state_lost. "
                + Self.lossRemedy
        }
        guard faults.lost > 0 || faults.hasUncountedLosses else { return nil }
        // A lost conversation that was written again and then evicted is not counted until its next message.
        let subject =
            faults.hasUncountedLosses ? "an unknown number of conversations" : "at least \(Self.counted(faults.lost))"
        return "PostgreSQL has lost writes of \(subject), whose turns fail with state_lost. \(Self.lossRemedy)"
    }

    private var unreadableProblem: String? {
        guard unreadable > 0 else { return nil }
        return "Turns wait for \(Self.counted(unreadable)) with unreadable rows. Add the missing key to the keyring "
            + "(amas keyring list), or use amas conversations delete."
    }

    private var loadProblem: String? {
        guard faults.loading > unreadable, waitSeconds(for: .database) > Double(Self.toleratedLoadSeconds) else {
            return nil
        }
        return "Turns wait for \(Self.counted(faults.loading - unreadable)) still loading from PostgreSQL. Check the "
            + "leader's health: it reports whether PostgreSQL is unavailable or a conversation is unreadable."
    }

    private var workerProblem: String? {
        guard waitSeconds(for: .worker) > Double(Self.toleratedWorkerSeconds) else { return nil }
        return "Turns have waited more than \(Self.toleratedWorkerSeconds) s for a worker. Find their queue with "
            + "amas queues, and start workers for it."
    }

    private static func counted(_ count: Int) -> String { count == 1 ? "1 conversation" : "\(count) conversations" }
}
