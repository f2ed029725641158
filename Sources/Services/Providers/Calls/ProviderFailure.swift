public import Egress

/// What a failed call to a provider means, one case for each thing that can be done about it. The text is the
/// provider's or the transport's, cut and without the key.
public enum ProviderFailure: Error, Sendable, Hashable {
    /// It may work later or elsewhere.
    case retryable(RetryableCause, String)
    /// The provider asks to be left alone for this long, nil where it does not say. No fault of the provider.
    case limited(LimitKind, retryAfter: Duration?, String)
    /// The key, or the account behind it, is the problem: only the operator can do something about it.
    case credential(CredentialProblem, String)
    /// The provider refuses this request. Another one may take it.
    case refused(RefusalCause, String)
    /// The provider has no such model, or nothing at all at this address: the configuration is wrong, or out of date.
    case unknownModel(String)
    /// Our own outbound policy refuses the provider: the configuration is wrong.
    case denied(PolicyDenial)
    /// The task that asked was cancelled.
    case cancelled
}

public enum RetryableCause: Sendable, Hashable {
    case resolution, connect, tls, connectionLost
    case timeout(TimeoutPhase)
    case serverError(status: Int)
    /// An answer that is not in the dialect.
    case malformedResponse
    /// The model gave no usable response. Another one may.
    case emptyAnswer
    case tooLarge
    /// The limit on output tokens was used up before the first word.
    case cutAnswer
    /// A limit that the request did not ask for has cut the answer.
    case partialAnswer
    /// We had too many requests in flight; nothing was sent.
    case overloadedHere
}

/// What a 429 is about.
public enum LimitKind: String, Sendable, Hashable {
    /// Too many requests or tokens in a time.
    case rate
    /// Too many requests at once.
    case concurrency
    /// The provider has no room for anybody.
    case capacity
    /// The limit applies to this request only, so the model is not paused.
    case request
}

public enum CredentialProblem: Sendable, Hashable {
    /// 401: the key is missing or wrong.
    case rejected
    /// 403: the key may not do this.
    case forbidden
    /// 402, or a 429 that means it: quota or balance are used up.
    case exhausted
}

/// Why a provider does not take a request.
public enum RefusalCause: String, Sendable, Hashable {
    /// A parameter that it does not know, a message that it does not take.
    case invalid
    /// The conversation is longer than the model can read.
    case contextLength
    /// The request is too large for a reason other than the context window, such as its size in bytes.
    case requestSize
    /// The provider's rules forbid the content.
    case contentPolicy
    /// The model lacks a capability that the request needs.
    case unsupported
    /// The request names something that this account may not use. That says nothing about other providers.
    case accountLimit
    /// The cloud platform's access policy does not allow this call. The key may work for other models or actions.
    case permission
}

extension ProviderFailure {
    /// Whether it may say something about the provider's health, which a circuit breaker counts.
    public var isFaultOfProvider: Bool {
        switch self {
        case .retryable(let cause, _):
            switch cause {
            case .overloadedHere, .cutAnswer, .partialAnswer, .emptyAnswer, .tooLarge: false
            case .resolution, .connect, .tls, .connectionLost, .timeout, .serverError, .malformedResponse:
                true
            }
        case .limited, .credential, .refused, .unknownModel, .denied, .cancelled: false
        }
    }

    /// A stable word for results and metrics.
    public var kind: String {
        switch self {
        case .retryable(let cause, _):
            switch cause {
            case .resolution: "resolution"
            case .connect: "connect"
            case .tls: "tls"
            case .connectionLost: "connection_lost"
            case .timeout(let phase): phase == .firstByte ? "timeout_first_byte" : "timeout_\(phase.rawValue)"
            case .serverError: "server_error"
            case .malformedResponse: "malformed_response"
            case .emptyAnswer: "empty_answer"
            case .tooLarge: "too_large"
            case .cutAnswer: "cut_answer"
            case .partialAnswer: "partial_answer"
            case .overloadedHere: "overloaded"
            }
        case .limited(let kind, _, _): "limited_\(kind.rawValue)"
        case .credential(let problem, _):
            switch problem {
            case .rejected: "credential_rejected"
            case .forbidden: "credential_forbidden"
            case .exhausted: "credential_exhausted"
            }
        case .refused(let cause, _):
            switch cause {
            case .invalid: "invalid_request"
            case .contextLength: "context_length"
            case .requestSize: "request_too_large"
            case .contentPolicy: "content_policy"
            case .unsupported: "unsupported"
            case .accountLimit: "account_limit"
            case .permission: "permission_denied"
            }
        case .unknownModel: "unknown_model"
        case .denied: "denied"
        case .cancelled: "cancelled"
        }
    }

    /// Every value of `kind`.
    public static let kinds: [String] = [
        "account_limit", "cancelled", "connect", "connection_lost", "content_policy", "context_length",
        "credential_exhausted", "credential_forbidden", "credential_rejected", "cut_answer", "denied", "empty_answer",
        "invalid_request", "limited_capacity", "limited_concurrency", "limited_rate", "limited_request",
        "malformed_response", "overloaded", "partial_answer", "permission_denied", "request_too_large", "resolution",
        "server_error", "timeout_connect", "timeout_first_byte",
        "timeout_idle", "timeout_resolve", "timeout_total", "tls", "too_large", "unknown_model", "unsupported",
    ]

    /// The text that a caller may see. Those of transport errors name internal hosts, and vendors quote a part of
    /// a key that they reject.
    public var publicDetail: String? {
        switch self {
        case .retryable(.resolution, _), .retryable(.connect, _), .retryable(.tls, _), .retryable(.connectionLost, _),
            .credential(.rejected, _), .denied, .cancelled:
            nil
        // A rejection of the key that no probe has confirmed has this cause too.
        case .refused(.accountLimit, let text) where text.lowercased().contains("key"): nil
        case .retryable, .limited, .credential, .refused, .unknownModel: detail
        }
    }

    /// One line for a person.
    public var detail: String {
        switch self {
        case .retryable(.serverError(let status), let text): "status \(status): \(text)"
        case .retryable(_, let text), .limited(_, _, let text), .credential(_, let text), .refused(_, let text),
            .unknownModel(let text):
            text
        case .denied(let denial): "\(denial)"
        case .cancelled: "cancelled"
        }
    }
}
