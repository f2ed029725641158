import Access
import ClusterState
import HTTPTypes
import JSON
import RaftServer
import Storage

// The one place where what other rooms refuse becomes what a client reads.
extension Problem {
    /// A write that the cluster did not answer.
    init(write error: RequestError) {
        let repeatable = "it may still take effect; repeat it with the same Idempotency-Key to learn the outcome"
        switch error {
        case .noQuorum: self.init(.noQuorum, "\(repeatable)")
        case .cutOff: self.init(.noQuorum, "nothing was accepted")
        case .timedOut: self.init(.outcomeUnknown, "the cluster did not answer in time; \(repeatable)")
        case .overloaded: self.init(.overloaded, "too many requests wait for the log; nothing was accepted")
        case .diskFull: self.init(.overloaded, "the disks of too many members take nothing; nothing was accepted")
        case .tooLarge(let limit): self.init(.tooLarge, "a command may have \(limit) bytes")
        case .stopped: self.init(.outcomeUnknown, "the node is stopping; \(repeatable)")
        case .cancelled: self.init(.outcomeUnknown, "the request was given up; \(repeatable)")
        }
    }

    /// A read that the cluster did not answer.
    init(read error: RequestError) {
        switch error {
        case .noQuorum, .cutOff:
            self.init(.noQuorum, "read with ?consistency=stale to see what this node has")
        case .timedOut: self.init(.readTimeout, "this node could not become fresh enough in time")
        case .overloaded: self.init(.overloaded, "too many reads wait for the leader")
        case .tooLarge, .diskFull: self.init(.internal)
        case .stopped: self.init(.notReady, "the node is stopping")
        case .cancelled: self.init(.readTimeout, "the request was given up")
        }
    }

    /// PostgreSQL did not answer, or not so that its answer can be used.
    init(_ error: StorageError) {
        switch error {
        case .unavailable, .notMigrated, .tooFarBehind:
            self.init(.storeUnavailable, "a task is not in the live state, and PostgreSQL cannot be asked about it")
        case .newerSchema, .foreignDatabase, .newerGeneration:
            self.init(.storeUnavailable, "PostgreSQL holds the data of another cluster or release")
        case .invalidQuery(let field): self = .badRequest(field, "is out of range")
        case .ahead, .behind, .unwritable, .failed:
            self.init(.internal, "PostgreSQL gave an answer that cannot be used")
        }
    }

    /// The live state names bytes that cannot be had.
    init(_ error: PayloadError) {
        self.init(.internal, "this node cannot read a payload of the task; another node may")
    }

    init(_ error: JSONError) {
        switch error.reason {
        case .tooDeep, .stringTooLong, .tooManyValues, .empty, .unexpectedEnd, .unexpectedByte, .invalidNumber,
            .numberOutOfRange, .controlCharacter, .invalidEscape, .loneSurrogate, .nulCharacter, .invalidUTF8,
            .duplicateName, .trailingText:
            self.init(.malformedJSON, error.explanation)
        }
    }

    init(_ refusal: AccessRefusal) {
        switch refusal {
        case .missing: self.init(.unauthenticated, "send Authorization: Bearer <key>")
        case .invalid: self.init(.unauthenticated, "the credential is not known, or no longer")
        case .expired: self.init(.unauthenticated, "the credential has expired")
        case .tooMany(let seconds):
            self.init(.rateLimited, "too many attempts")
            retryAfterSeconds = seconds
        case .unavailable: self.init(.notReady, "who is calling cannot be judged now")
        }
        if code == .unauthenticated { headers[.wwwAuthenticate] = "Bearer" }
    }

    /// What somebody wanted to change about users and credentials.
    init(_ failure: AccessFailure) {
        switch failure {
        case .refused(let refusal): self.init(refusal)
        case .loginTooOld(let seconds):
            self.init(.loginTooOld, "log in again: this needs a login of the last \(seconds / 60) minutes")
            // RFC 9470 §3.
            headers[.wwwAuthenticate] = #"Bearer error="insufficient_user_authentication", max_age="\#(seconds)""#
        case .invalid(let field, let reason): self = .invalid(field, reason)
        case .rejected(.invalid("machine_version")):
            self.init(.wrongState, "there can be users once every node of the cluster has been upgraded")
        case .rejected(.alreadyExists): self.init(.wrongState, "there is one of this name, or was: none is given twice")
        case .rejected(.stale): self.init(.wrongState, "somebody else has changed it meanwhile; ask again")
        case .rejected(let rejection): self.init(rejection)
        case .log(let error): self.init(write: error)
        }
    }

    /// A command that changed nothing.
    init(_ rejection: Rejection) {
        switch rejection {
        case .invalid(let field): self = .invalid(field, "is not accepted")
        case .unknownDependency(let id): self = .invalid("depends_on", "there is no task \(id)")
        case .tooLarge(let limit): self.init(.tooLarge, "the limit is \(limit) bytes")
        case .overloaded(let seconds):
            self.init(.overloaded, "what is live and what PostgreSQL has not taken fills the budget")
            retryAfterSeconds = seconds
        case .idempotencyTableFull(let seconds):
            self.init(.overloaded, "too many idempotency keys are in use")
            retryAfterSeconds = seconds
        case .idempotencyConflict:
            self.init(.idempotencyConflict, "send the same body as the first time, or another key")
        case .unknownTask: self.init(.notFound, "there is no task with this id")
        case .alreadyExists: self.init(.wrongState, "a task with this id exists")
        case .wrongState(let status): self.init(.wrongState, "the task is \(status.name)")
        case .evicted(let status, _):
            self.init(.archived, "the task is \(status.name), and not all that it needs to run again was kept")
        case .sessionEnded:
            self.init(.outcomeUnknown, "the cluster has declared this node gone; repeat with the same Idempotency-Key")
        case .outcomeForgotten: self.init(.outcomeForgotten, "look for the task before you repeat the request")
        case .windowExceeded: self.init(.overloaded, "too many requests of this node are under way")
        case .noCluster: self.init(.notReady, "the cluster is being created")
        case .malformed, .clusterExists, .unknownNode, .unknownIncarnation, .unknownStep, .stepAlreadyCompleted,
            .fenced,
            .stale, .notAllNodesReady, .notApproved, .noAttemptsLeft:
            self.init(.internal)
        case .changeInFlight:
            self.init(.membersRefused, "another change of the members is under way; ask again when it has ended")
        case .noVoterLeft: self.init(.membersRefused, "no voter would be left")
        case .tooManyVoters(let limit): self.init(.membersRefused, "a cluster has at most \(limit) voters")
        case .unknownAgent: self.init(.notFound, "there is no agent with this id that a client has made")
        case .tooManyAgents(let limit): self.init(.wrongState, "there may be \(limit) agents; delete one first")
        case .noDeadLetter: self.init(.notFound, "there is no dead letter of this task")
        case .unknownUser: self.init(.notFound, "there is no such user")
        case .unknownCredential: self.init(.notFound, "there is no such credential")
        case .lastAdministrator:
            self.init(.wrongState, "the last user with the role admin cannot lose it; give it to somebody else first")
        case .tooMany(let limit): self.init(.wrongState, "there are \(limit) already; remove one first")
        case .repeated: self.init(.wrongState, "what the first request with this key has made is gone since")
        }
    }
}

extension StorageError {
    /// A list is answered from the live state instead.
    var meansPartial: Bool {
        switch self {
        case .unavailable, .notMigrated, .tooFarBehind, .newerSchema, .foreignDatabase, .newerGeneration: true
        case .invalidQuery, .ahead, .behind, .unwritable, .failed: false
        }
    }
}
