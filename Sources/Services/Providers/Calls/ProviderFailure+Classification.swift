import Egress
import FoundationEssentials

extension ProviderFailure {
    /// What a transport error means.
    init(_ error: EgressError) {
        switch error {
        case .policyDenied(let denial): self = .denied(denial)
        case .invalidRequest(let text): self = .refused(.invalid, text)
        case .resolution(let failure): self = .retryable(.resolution, "\(failure)")
        case .connect(let text): self = .retryable(.connect, text)
        case .tls(let text): self = .retryable(.tls, text)
        case .timeout(let phase): self = .retryable(.timeout(phase), "timed out (\(phase.rawValue))")
        case .tooLarge(let limit): self = .init(limit)
        case .cancelled, .shutDown: self = .cancelled
        case .overloaded: self = .retryable(.overloadedHere, "too many requests in flight")
        case .connectionLost(let text): self = .retryable(.connectionLost, text)
        case .protocolViolation(let text): self = .retryable(.malformedResponse, text)
        }
    }

    private init(_ limit: SizeLimit) {
        switch limit {
        case .requestBody(let bytes): self = .refused(.requestSize, "the request is longer than \(bytes) bytes")
        case .responseHead(let bytes): self = .retryable(.tooLarge, "the response headers exceed \(bytes) bytes")
        case .responseBody(let bytes): self = .retryable(.tooLarge, "the response is longer than \(bytes) bytes")
        }
    }

    /// What a response means whose status is not 2xx.
    init(_ reply: EgressReply, keys: [ProviderKey], limits: ProviderLimits, now: Date) {
        let error = VendorError(reply.body, keys: keys, limits: limits)
        let wait = RetryAfter.parse(reply.head.headers, error, now: now, limits: limits)
        let awsStatus = reply.head.headers["x-amzn-errortype"].flatMap(VendorError.status(ofAWSException:))
        self.init(status: awsStatus ?? error.originalStatus ?? reply.status, error, retryAfter: wait)
    }

    /// What an error inside a response with status 200 means: what it would with the status that it names.
    init(inBand error: VendorError, limits: ProviderLimits) {
        let status =
            switch error.meaning(status: error.status) {
            case .accountExhausted, .rate, .concurrency, .capacity: 429
            case .keyRejected: 401
            case .requestSize: 413
            case .unservable, .contextLength, .contentPolicy: 400
            case .modelUnavailable: 404
            case nil: error.impliedStatus ?? 500
            }
        let wait = error.retryAfter.flatMap { RetryAfter.duration($0, limits) }
        if error.status == nil, status == 400, error.meaning(status: nil) == nil {
            self = .refused(.invalid, error.message)
        } else {
            self.init(status: error.status ?? status, error, retryAfter: wait)
        }
    }

    /// Providers agree on little: the status decides, but where a vendor's words say more. The four meanings of 429
    /// look alike in the status alone, a 403 may be about the content, and a 400 about the key or the account.
    private init(status: Int, _ error: VendorError, retryAfter: Duration?) {
        let text = error.message
        switch (status, error.meaning(status: status)) {
        case (_, .accountExhausted): self = .credential(.exhausted, text)
        case (401...403, _) where error.isMissingPermission: self = .refused(.permission, text)
        case (400..<500, .modelUnavailable): self = .unknownModel("status \(status): \(text)")
        case (413, _), (400, .requestSize): self = .refused(.requestSize, text)
        case (429, _) where text.hasPrefix("Request too large"): self = .limited(.request, retryAfter: nil, text)
        case (500, .unservable): self = .refused(.invalid, text)
        case (401, _): self = .credential(.rejected, text)
        // The page of a gateway before the provider: it forbids this request, and has not looked at the key.
        case (403, _) where !error.isJSON: self = .refused(.invalid, "status 403: \(text)")
        case (400..<500, .unservable): self = .refused(.invalid, text)
        case (400..<600, .contentPolicy) where status != 429: self = .refused(.contentPolicy, text)
        case (400..<600, .contextLength) where status != 429: self = .refused(.contextLength, text)
        case (400..<500, .keyRejected): self = .credential(.rejected, text)
        case (400..<500, .concurrency), (529, .concurrency):
            self = .limited(.concurrency, retryAfter: retryAfter, text)
        case (400..<500, .capacity), (498, _), (529, _): self = .limited(.capacity, retryAfter: retryAfter, text)
        case (429, _), (400..<500, .rate): self = .limited(.rate, retryAfter: retryAfter, text)
        case (402, _): self = .credential(.exhausted, text)
        // The key is valid, but not for something that this request names.
        case (403, _) where ["the file", "resource"].contains(where: text.lowercased().contains):
            self = .refused(.accountLimit, text)
        case (403, _): self = .credential(.forbidden, text)
        case (404, _), (410, _): self = .unknownModel("status \(status): \(text)")
        // Timeout, conflict, a model's failure at Bedrock, too early, and a call that was given up at the other end.
        case (408, _), (409, _), (424, _), (425, _), (499, _), (500..., _):
            self = .retryable(.serverError(status: status), text)
        case (400..<500, _): self = .refused(.invalid, "status \(status): \(text)")
        // A redirect that was not followed, or an interim status that should not end a response.
        default: self = .retryable(.malformedResponse, "status \(status)")
        }
    }
}
