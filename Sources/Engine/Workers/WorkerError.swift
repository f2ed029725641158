package import ClusterState
package import RaftServer
import Secrets
import Storage

/// Why a call that a worker makes with its lease has failed.
package enum WorkerError: Error, Sendable {
    /// The lease no longer holds its step. The status is nil if the task has left the live state.
    case staleLease(TaskStatus?)
    /// The lease has ended during a model call.
    case modelCallClosed
    /// The lease of a dry replay can only read.
    case dryReplay
    case budgetExhausted
    /// Other model calls have kept the rest of the budget reserved until the timeout.
    case budgetReserved
    /// A checkpoint, a result or a model response exceeds the limit that the message names.
    case tooLarge(String)
    case invalid(field: String, reason: String)
    case storedResponseDamaged
    /// Another model call with the same idempotency key has stored its response first.
    case responseStoredByOtherCall
    case noFileStore
    /// Why the run of a backtest cannot read its record.
    case noRecord(String)
    case value(ValueStore.Failure)
    case payload(PayloadError)
    case read(RequestError)
    case write(RequestError)
    case rejected(Rejection)
    /// Apply has returned an outcome that the command cannot have.
    case unexpectedOutcome

    package static let modelCallClosedMessage = "the lease has ended, so its model call was closed"
    package static let budgetExhaustedMessage =
        "the rest of the task's budget_usd does not cover this call with its max_tokens"

    /// Whether a value that did not fit in the log may still fit in the file store.
    var exceedsLog: Bool {
        switch self {
        case .tooLarge, .write(.tooLarge): true
        case .staleLease, .modelCallClosed, .budgetExhausted, .budgetReserved, .invalid, .storedResponseDamaged,
            .responseStoredByOtherCall, .noFileStore, .value, .payload, .read, .write, .rejected, .unexpectedOutcome,
            .dryReplay, .noRecord:
            false
        }
    }

    /// Whether the cluster or a store has failed, and not the request. A repeat may succeed, and the failed command may
    /// still take effect.
    var isServerFault: Bool {
        switch self {
        case .write(.tooLarge): false
        case .write, .read, .payload, .noFileStore, .responseStoredByOtherCall, .unexpectedOutcome: true
        case .value(.sealing), .value(.store(.unavailable)), .value(.store(.damaged)): true
        case .rejected(.overloaded), .rejected(.sessionEnded), .rejected(.outcomeForgotten), .rejected(.windowExceeded),
            .rejected(.noCluster), .rejected(.invalid(field: "machine_version")):
            true
        case .staleLease, .modelCallClosed, .budgetExhausted, .budgetReserved, .tooLarge, .invalid,
            .storedResponseDamaged, .value, .rejected, .dryReplay, .noRecord:
            false
        }
    }

    /// Runs work in a task of its own, which leaves the event loop and is not cancelled with the caller.
    static func offLoop<Value: Sendable>(
        _ work: @escaping @Sendable () async throws -> Value
    ) async throws(WorkerError) -> Value {
        try await Task(operation: work).result.mapError { error in
            (error as? ValueStore.Failure).map(WorkerError.value) ?? error as? WorkerError ?? .unexpectedOutcome
        }.get()
    }
}
