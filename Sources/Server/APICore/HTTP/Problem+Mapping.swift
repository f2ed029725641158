package import Access
package import ClusterState
import HTTPTypes
package import JSON
package import RaftServer
package import Storage

// The one place where what other rooms refuse becomes what a client reads.
extension Problem {
    /// A write that the cluster did not answer.
    package init(write error: RequestError) {
        let repeatable = "it may still take effect; retry with the same Idempotency-Key to learn the outcome"
        switch error {
        case .noQuorum: self.init(.noQuorum, "\(repeatable)")
        case .cutOff: self.init(.noQuorum, "the request was not applied")
        case .timedOut: self.init(.outcomeUnknown, "the cluster did not respond in time; \(repeatable)")
        case .overloaded: self.init(.overloaded, "too many Raft proposals are pending; the request was not applied")
        case .diskFull: self.init(.overloaded, "too many members have a full disk; the request was not applied")
        case .rolledBack(let reason): self.init(.notReady, "the request was not applied: \(reason)")
        case .tooLarge(let limit): self.init(.tooLarge, "the command exceeds the limit of \(limit) bytes")
        case .stopped: self.init(.outcomeUnknown, "the node is stopping; \(repeatable)")
        case .cancelled: self.init(.outcomeUnknown, "the request was cancelled; \(repeatable)")
        }
    }

    /// A read that the cluster did not answer.
    package init(read error: RequestError) {
        switch error {
        case .noQuorum, .cutOff:
            self.init(.noQuorum, "a GET with ?consistency=stale reads this node's local state, once it has any")
        case .timedOut: self.init(.readTimeout, "this node did not catch up in time")
        case .overloaded: self.init(.overloaded, "too many reads are waiting for the leader")
        case .tooLarge, .diskFull, .rolledBack: self.init(.internal)
        case .stopped: self.init(.notReady, "the node is stopping")
        case .cancelled: self.init(.readTimeout, "the request was cancelled")
        }
    }

    /// PostgreSQL did not answer, or not so that its answer can be used.
    package init(_ error: StorageError) {
        switch error {
        case .unavailable, .notMigrated, .tooFarBehind, .behind:
            self.init(.storeUnavailable, "the data is not in the live state, and PostgreSQL is unavailable")
        case .newerSchema, .foreignDatabase, .newerGeneration:
            self.init(.storeUnavailable, "PostgreSQL holds the data of another cluster or release")
        case .invalidQuery(let field): self = .badRequest(field, "is out of range")
        case .ahead, .unwritable, .failed:
            self.init(.internal, "PostgreSQL returned an unusable response")
        }
    }

    package init(_ error: FileStoreError) {
        switch error {
        case .unavailable: self.init(.storeUnavailable, "the file store is unavailable")
        case .noSharedStore:
            self.init(.wrongState, "uploads to a cluster of several nodes need PostgreSQL: set postgres.url")
        case .tooLarge(let limit):
            self.init(.tooLarge, "an upload can have at most \(limit >> 20) MiB (inputs.upload_megabytes)")
        case .overQuota(let limit):
            self.init(
                .tooLarge,
                "your uploads, files and large values would exceed the quota of \(limit >> 20) MiB "
                    + "(inputs.quota_megabytes); delete some uploads, tasks or conversations first (see amas quotas)")
        case .tooManyUploads(let limit): self.init(.wrongState, "you have \(limit) uploads; delete some first")
        case .damaged: self.init(.internal, "the stored file is damaged")
        }
    }

    /// The live state names bytes that cannot be had.
    package init(_ error: PayloadError) {
        guard error != .gone else {
            self.init(.notReady, "the task has changed while it was being read; repeat the request")
            return
        }
        self.init(.internal, "this node cannot read a payload of the task; try another node")
    }

    package init(_ error: JSONError) {
        switch error.reason {
        case .tooDeep, .stringTooLong, .tooManyValues, .empty, .unexpectedEnd, .unexpectedByte, .invalidNumber,
            .numberOutOfRange, .controlCharacter, .invalidEscape, .loneSurrogate, .nulCharacter, .invalidUTF8,
            .duplicateName, .trailingText:
            self.init(.malformedJSON, error.explanation)
        }
    }

    package init(_ refusal: AccessRefusal) {
        switch refusal {
        case .missing: self.init(.unauthenticated, "send Authorization: Bearer <key>")
        case .invalid: self.init(.unauthenticated, "the credential is unknown or was revoked")
        case .expired: self.init(.unauthenticated, "the credential has expired")
        case .tooMany(let seconds):
            self.init(.rateLimited, "too many attempts")
            retryAfterSeconds = seconds
        case .unavailable: self.init(.notReady, "this node cannot verify credentials right now")
        }
        if code == .unauthenticated { headers[.wwwAuthenticate] = "Bearer" }
    }

    /// What somebody wanted to change about users and credentials.
    package init(_ failure: AccessFailure) {
        switch failure {
        case .refused(let refusal): self.init(refusal)
        case .loginTooOld(let seconds):
            self.init(
                .loginTooOld, "log in again: this operation requires a login within the last \(seconds / 60) minutes")
            // RFC 9470 §3.
            headers[.wwwAuthenticate] = #"Bearer error="insufficient_user_authentication", max_age="\#(seconds)""#
        case .invalid(let field, let reason): self = .invalid(field, reason)
        case .rejected(.invalid("machine_version")):
            self.init(.wrongState, "user accounts are available once all nodes have been upgraded")
        case .rejected(.alreadyExists):
            self.init(.wrongState, "the name is in use or was used before; names cannot be reused")
        case .rejected(.stale): self.init(.wrongState, "the resource was modified concurrently; retry the request")
        case .rejected(let rejection): self.init(rejection)
        case .log(let error): self.init(write: error)
        }
    }

    /// A command that changed nothing.
    package init(_ rejection: Rejection) {
        switch rejection {
        case .invalid("machine_version"):
            self.init(.notReady, "this operation is available once all nodes have started with this release")
        case .invalid(let field): self = .invalid(field, "is invalid")
        case .unknownDependency(let id): self = .invalid("depends_on", "task \(id) not found")
        case .tooLarge(let limit): self.init(.tooLarge, "the limit is \(limit) bytes")
        case .overloaded(let seconds):
            self.init(.overloaded, "admission limit reached by live tasks and tasks not yet written to PostgreSQL")
            retryAfterSeconds = seconds
        case .idempotencyTableFull(let seconds):
            self.init(.overloaded, "too many idempotency keys are in use")
            retryAfterSeconds = seconds
        case .idempotencyConflict:
            self.init(.idempotencyConflict, "send the same body as in the first request, or use a new key")
        case .unknownTask: self.init(.notFound, "task not found")
        case .alreadyExists: self.init(.wrongState, "a task with this ID already exists")
        case .wrongState(let status): self.init(.wrongState, "the task is \(status.name)")
        case .evicted(let status, _):
            self.init(.archived, "the task is \(status.name), and the data needed to run it again was not retained")
        case .sessionEnded:
            self.init(.outcomeUnknown, "the cluster has declared this node dead; retry with the same Idempotency-Key")
        case .outcomeForgotten: self.init(.outcomeForgotten, "check whether the task exists before you retry")
        case .windowExceeded: self.init(.overloaded, "too many requests from this node are in flight")
        case .noCluster: self.init(.notReady, "the cluster is bootstrapping")
        case .malformed, .clusterExists, .unknownNode, .unknownIncarnation, .unknownStep, .stepAlreadyCompleted,
            .fenced,
            .stale, .notAllNodesReady, .notApproved, .noAttemptsLeft:
            self.init(.internal)
        case .changeInFlight:
            self.init(.membersRefused, "another membership change is in progress; retry when it has finished")
        case .noVoterLeft: self.init(.membersRefused, "the change would leave no voter")
        case .tooManyVoters(let limit): self.init(.membersRefused, "a cluster can have at most \(limit) voters")
        case .unknownAgent: self.init(.notFound, "custom agent not found")
        case .tooManyAgents(let limit):
            self.init(.wrongState, "the limit of \(limit) custom agents is reached; delete one of yours first")
        case .conversation(.stateLost): self.init(.stateLost, ConversationRefusal.stateLost.explanation)
        case .conversation(.notLoaded): self.init(.storeUnavailable, ConversationRefusal.notLoaded.explanation)
        case .noDeadLetter: self.init(.notFound, "dead letter not found for this task")
        case .conversation(.tokenEnded): self.init(AccessRefusal.expired)
        case .conversation(.tokenCannotSteer): self.init(.forbidden, ConversationRefusal.tokenCannotSteer.explanation)
        case .conversation(.tokenSpent): self.init(.insufficientQuota, ConversationRefusal.tokenSpent.explanation)
        case .conversation(let refusal) where refusal == .tokenTooFast || refusal == .tokenQueueFull:
            self.init(.rateLimited, refusal.explanation)
        case .conversation(let refusal): self.init(refusal == .unknown ? .notFound : .wrongState, refusal.explanation)
        case .unknownUser: self.init(.notFound, "user not found")
        case .unknownCredential: self.init(.notFound, "credential not found")
        case .lastAdministrator:
            self.init(.wrongState, "cannot remove the last user with the admin role; grant it to another user first")
        case .tooMany(let limit): self.init(.wrongState, "the limit of \(limit) is reached; remove one first")
        case .repeated:
            self.init(.wrongState, "the resource created by the first request with this key has since been deleted")
        }
    }
}

extension StorageError {
    /// A list is answered from the live state instead.
    package var meansPartial: Bool {
        switch self {
        case .unavailable, .notMigrated, .tooFarBehind, .behind, .newerSchema, .foreignDatabase, .newerGeneration: true
        case .invalidQuery, .ahead, .unwritable, .failed: false
        }
    }
}

extension Problem {
    /// Whether the same request might be accepted in another state of the cluster.
    package var dependsOnState: Bool { [404, 409, 422].contains(code.status) }
}
