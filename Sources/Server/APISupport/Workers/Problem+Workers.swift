package import APICore
import ClusterState
import HTTPTypes
import Secrets
import Storage
package import Workers

extension Problem {
    package init(_ error: WorkerError) {
        switch error {
        case .staleLease(let status):
            let reason =
                switch status {
                case .cancelling, .cancelled: "the task was cancelled"
                case .completed, .failed, nil: "the task has finished"
                case .pending, .assigned, .executing, .waitingApproval:
                    "the lease has expired or was ended; another worker may have the step"
                }
            self.init(.staleLease, reason)
        case .modelCallClosed: self.init(.unauthenticated, WorkerError.modelCallClosedMessage)
        case .dryReplay:
            self.init(
                .dryReplay,
                "a dry replay can only read what the task has stored; complete it with the field replay or release")
            headers[.known("X-Should-Retry")] = "false"
        case .budgetExhausted:
            self.init(.insufficientQuota, WorkerError.budgetExhaustedMessage)
            // The OpenAI and Anthropic SDKs would repeat a 429.
            headers[.known("X-Should-Retry")] = "false"
        case .budgetReserved:
            self.init(.rateLimited, "other model calls of the task have reserved the rest of its budget_usd")
        case .tooLarge(let message): self.init(.tooLarge, message)
        case .invalid(let field, let reason): self = .invalid(field, reason)
        case .noRecord(let reason): self.init(.valueLost, reason)
        case .storedResponseDamaged: self.init(.valueLost, "the stored response to this model call is damaged")
        case .responseStoredByOtherCall:
            self.init(
                .outcomeUnknown, "a call with the same Idempotency-Key finished first; repeat it for its response")
        case .noFileStore: self.init(.storeUnavailable, "this node has no file store")
        case .value(let failure): self.init(failure)
        case .payload(let cause): self.init(cause)
        case .read(let cause): self.init(read: cause)
        case .write(let cause): self.init(write: cause)
        case .rejected(let rejection): self.init(rejection)
        case .unexpectedOutcome: self.init(.internal)
        }
    }

    package init(_ failure: ValueStore.Failure) {
        switch failure {
        case .lost:
            self.init(
                .valueLost, "the file store no longer has the value; it was deleted, or lost with PostgreSQL's data")
        case .sealing(let error): self.init(error.isLocal ? .notReady : .storeUnavailable, error.description)
        case .store(.noSharedStore):
            self.init(.tooLarge, "in a cluster of several nodes, large values need PostgreSQL: set postgres.url")
        case .store(.overQuota(let limit)):
            self.init(
                .tooLarge,
                "the uploads and large values of the task's creator would exceed \(limit >> 20) MiB "
                    + "(inputs.quota_megabytes); delete some uploads or tasks")
        case .store(let error): self.init(error)
        }
    }
}
