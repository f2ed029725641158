/// Everything that can be wrong with a request or with the answer to it. The raw value ends the problem's `type`.
package enum ProblemCode: String, CaseIterable, Sendable {
    case badRequest = "bad_request"
    case malformedJSON = "malformed_json"
    case invalid
    case unauthenticated
    case loginTooOld = "login_too_old"
    case forbidden
    case notFound = "not_found"
    case methodNotAllowed = "method_not_allowed"
    case requestTimeout = "request_timeout"
    case wrongState = "wrong_state"
    case archived
    case staleLease = "stale_lease"
    case skipped
    case dryReplay = "dry_replay"
    case diverged
    case taskBusy = "task_busy"
    case membersRefused = "members_refused"
    case valueLost = "value_lost"
    case stateLost = "state_lost"
    case preconditionFailed = "precondition_failed"
    case tooLarge = "too_large"
    case headersTooLarge = "headers_too_large"
    case unsupportedMediaType = "unsupported_media_type"
    case idempotencyConflict = "idempotency_conflict"
    case upgradeRequired = "upgrade_required"
    case rateLimited = "rate_limited"
    case expectationFailed = "expectation_failed"
    case `internal`
    case noQuorum = "no_quorum"
    case notReady = "not_ready"
    case outcomeUnknown = "outcome_unknown"
    case outcomeForgotten = "outcome_forgotten"
    case readTimeout = "read_timeout"
    case overloaded
    case storeUnavailable = "store_unavailable"
    case policyUnavailable = "policy_unavailable"
    // Those of models are named as clients of the OpenAI API know them, where they do.
    case modelNotFound = "model_not_found"
    case contextLengthExceeded = "context_length_exceeded"
    case contentPolicyViolation = "content_policy_violation"
    case insufficientQuota = "insufficient_quota"
    case noProviderAvailable = "no_provider_available"
    case providersFailed = "providers_failed"

    package var status: Int {
        switch self {
        case .badRequest, .malformedJSON, .contextLengthExceeded, .contentPolicyViolation: 400
        case .unauthenticated, .loginTooOld: 401
        case .forbidden: 403
        case .notFound, .modelNotFound: 404
        case .methodNotAllowed: 405
        case .requestTimeout: 408
        case .wrongState, .archived, .staleLease, .membersRefused, .dryReplay, .diverged, .taskBusy, .stateLost: 409
        case .valueLost: 410
        case .preconditionFailed: 412
        case .tooLarge: 413
        case .unsupportedMediaType: 415
        case .expectationFailed: 417
        case .invalid, .idempotencyConflict: 422
        case .upgradeRequired: 426
        case .skipped: 424
        case .headersTooLarge: 431
        case .insufficientQuota, .rateLimited: 429
        case .internal: 500
        case .providersFailed: 502
        case .noQuorum, .notReady, .outcomeUnknown, .outcomeForgotten, .readTimeout, .overloaded, .storeUnavailable,
            .policyUnavailable, .noProviderAvailable:
            503
        }
    }

    package var title: String {
        switch self {
        case .badRequest: "The request is malformed"
        case .malformedJSON: "The body is not valid JSON"
        case .invalid: "The request has invalid fields"
        case .unauthenticated: "Authentication is required"
        case .loginTooOld: "A more recent login is required"
        case .forbidden: "Permission denied"
        case .notFound: "Not found"
        case .methodNotAllowed: "Method not allowed"
        case .requestTimeout: "The request timed out"
        case .wrongState: "The current state does not allow this operation"
        case .archived: "The task is finished and has left the live state"
        case .staleLease: "The lease has ended"
        case .skipped: "The operation was not applied"
        case .dryReplay: "A dry replay can only read"
        case .diverged: "The version does not follow the stored path of the task"
        case .taskBusy: "The task is busy"
        case .valueLost: "The file store has lost the value"
        case .stateLost: "The state of the conversation may be outdated"
        case .membersRefused: "The membership change was rejected"
        case .preconditionFailed: "The resource has changed since it was read"
        case .tooLarge: "The request is too large"
        case .headersTooLarge: "The request headers are too large"
        case .unsupportedMediaType: "The body's media type is not supported"
        case .expectationFailed: "The expectation cannot be met"
        case .idempotencyConflict: "The idempotency key was used for another request"
        case .upgradeRequired: "This path requires a WebSocket connection"
        case .internal: "Internal error"
        case .noQuorum: "The cluster has no quorum"
        case .notReady: "The node is not ready"
        case .outcomeUnknown: "The outcome of the request is unknown"
        case .outcomeForgotten: "The outcome of the request is no longer known"
        case .readTimeout: "The read timed out"
        case .overloaded: "The cluster is overloaded"
        case .storeUnavailable: "PostgreSQL or the object store is unavailable"
        case .policyUnavailable: "The policy agent is unavailable"
        case .modelNotFound: "Model not found"
        case .contextLengthExceeded: "The conversation exceeds the models' context length"
        case .contentPolicyViolation: "The content violates the providers' content policy"
        case .insufficientQuota: "The spending limit is reached"
        case .rateLimited: "Too many requests"
        case .noProviderAvailable: "No provider is available"
        case .providersFailed: "All providers failed"
        }
    }

    /// The fault is the node's, as far as it can tell: another one may have the answer.
    var isOfNode: Bool {
        switch self {
        case .noQuorum, .notReady, .outcomeUnknown, .readTimeout, .policyUnavailable: true
        case .badRequest, .malformedJSON, .invalid, .unauthenticated, .loginTooOld, .forbidden, .notFound,
            .methodNotAllowed, .requestTimeout, .wrongState, .archived, .membersRefused, .preconditionFailed, .tooLarge,
            .headersTooLarge, .staleLease, .valueLost, .stateLost, .dryReplay, .diverged, .taskBusy, .skipped,
            .unsupportedMediaType, .expectationFailed, .idempotencyConflict, .upgradeRequired, .internal,
            .outcomeForgotten, .overloaded, .storeUnavailable, .modelNotFound, .contextLengthExceeded,
            .contentPolicyViolation, .insufficientQuota, .rateLimited, .noProviderAvailable, .providersFailed:
            false
        }
    }

    /// Seconds after which a client should try again; nil where that would not help.
    package var retryAfterSeconds: UInt64? {
        switch self {
        case .noQuorum, .notReady, .outcomeUnknown, .readTimeout, .overloaded, .policyUnavailable, .providersFailed:
            1
        case .storeUnavailable, .noProviderAvailable: 5
        case .badRequest, .malformedJSON, .invalid, .unauthenticated, .loginTooOld, .forbidden, .notFound,
            .methodNotAllowed, .requestTimeout, .wrongState, .archived, .membersRefused, .preconditionFailed, .tooLarge,
            .headersTooLarge, .staleLease, .valueLost, .stateLost, .dryReplay, .diverged, .taskBusy, .skipped,
            .unsupportedMediaType, .expectationFailed, .idempotencyConflict, .upgradeRequired, .internal,
            .outcomeForgotten, .modelNotFound, .contextLengthExceeded, .contentPolicyViolation, .insufficientQuota,
            .rateLimited:
            nil
        }
    }
}
