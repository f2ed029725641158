extension VendorError {
    /// What a vendor says by its codes and words, where the status alone does not tell.
    enum Meaning: Sendable, CaseIterable {
        /// `unservable`: this request asks for what there is not; others may be served.
        case accountExhausted, keyRejected, modelUnavailable, unservable, contextLength, contentPolicy
        case rate, concurrency, capacity, requestSize

        /// Exact, lower case.
        fileprivate var codes: [String] {
            switch self {
            case .accountExhausted:
                [
                    "insufficient_quota", "exceeded_current_quota_error", "billing_error", "billing_hard_limit_reached",
                    "insufficient_balance", "payment_required", "arrearage", "1113", "blocked_api_access",
                ]
            case .keyRejected: ["invalid_api_key", "api_key_invalid", "authentication_error"]
            case .modelUnavailable:
                [
                    "model_not_found", "model_not_available", "model_decommissioned", "model.accessdenied",
                    "model_permission_blocked_org", "model_permission_blocked_project", "key_model_access_denied",
                    "team_model_access_denied",
                ]
            case .unservable: []
            case .contextLength:
                ["context_length_exceeded", "model_context_window_exceeded", "exceed_context_size_error", "1261"]
            case .requestSize: ["request_too_large"]
            case .contentPolicy:
                [
                    "content_filter", "content_policy_violation", "data_inspection_failed", "datainspectionfailed",
                    "1301", "bio_policy", "cyber_policy", "misalignment_policy_violation",
                    "image_content_policy_violation",
                ]
            case .rate: ["rate_limit_reached_error", "limit_requests", "throttling.allocationquota", "1303"]
            case .concurrency: ["in_flight_budget_exhausted", "1302"]
            case .capacity:
                [
                    "engine_overloaded_error", "overloaded_error", "capacity_exceeded", "queue_exceeded", "3505",
                    "1305", "server_is_overloaded", "slow_down", "no_capacity",
                ]
            }
        }

        /// How messages about the account or the key begin, lower case.
        fileprivate var openings: [String] {
            switch self {
            case .accountExhausted: ["your credit balance", "insufficient balance", "you have reached your specified"]
            case .keyRejected:
                ["api key not valid", "api key expired", "incorrect api key", "invalid api key", "blocked token"]
            case .modelUnavailable, .unservable, .contextLength, .contentPolicy, .rate, .concurrency, .capacity,
                .requestSize:
                []
            }
        }

        /// Parts of messages, lower case.
        fileprivate var words: [String] {
            switch self {
            case .accountExhausted: ["credit balance", "insufficient balance", "available credits", "any credits"]
            case .keyRejected: ["api key not valid", "incorrect api key", "invalid api key", "blocked token"]
            case .modelUnavailable:
                ["access to model", "access model", "the model", "this model", "must be verified to"]
            case .unservable: ["fewer max_tokens", "no endpoints found that", "requires --jinja"]
            case .contextLength:
                [
                    "context length", "context window", "context size", "prompt is too long", "prompt too long",
                    "too many tokens", "input token count", "range of input length", "model token limit",
                    "input is too long", "context limit", "maximum prompt length", "maximum model length",
                    "`inputs` tokens +", "reduce the length of the messages", "exceed model maximum",
                    "input tokens exceed", "too many input tokens", "too many total text bytes",
                    "maximum allowed input length", "prompt token count of", "prompt exceeds max length",
                ]
            case .requestSize: []
            case .contentPolicy:
                [
                    "content policy", "content exists risk", "usage guidelines", "usage policy", "flagged",
                    "considered high risk", "inappropriate content", "content filtering policy",
                    "content management policy",
                ]
            case .rate: ["allocated quota exceeded", "rate limit exceeded", "rate increased too quickly"]
            case .concurrency: ["concurrency", "concurrent"]
            case .capacity: ["capacity", "overloaded", "high traffic"]
            }
        }
    }

    /// Words before codes: a few vendors give a general code, or another's code for something else, and say in words
    /// which limit it was.
    ///
    /// What a vendor says of a request quotes the request, which may contain any words. They must not disable a key that all use: but
    /// where the status speaks of the key itself, a sentence about the account or the key counts only as the message's own beginning,
    /// and inside an answer, which the key has brought, not at all.
    /// - Parameter status: of the response, or that an error inside an answer names; nil where that names none.
    func meaning(status: Int?) -> Meaning? {
        let text = message.lowercased()
        let isOfKey = status == 401 || status == 403
        let effectiveStatus = status ?? impliedStatus
        let isOfRequest = effectiveStatus == 400 || effectiveStatus == 422
        let said = Meaning.allCases.first { meaning in
            switch meaning {
            case .accountExhausted, .keyRejected:
                if isOfKey { return meaning.words.contains(where: text.contains) }
                return status != nil && meaning.openings.contains(where: text.hasPrefix)
            case .modelUnavailable:
                let isOfContent = Meaning.contentPolicy.words.contains(where: text.contains)
                return isOfKey && !isOfContent && meaning.words.contains(where: text.contains)
            case .contextLength: return effectiveStatus != 429 && describesOverflow(text)
            case .contentPolicy: return meaning.words.contains(where: Self.withoutQuotations(text).contains)
            case .unservable, .requestSize: return meaning.words.contains(where: text.contains)
            case .rate, .concurrency, .capacity:
                return !isOfRequest && meaning.words.contains(where: text.contains)
            }
        }
        if let known = said ?? Meaning.allCases.first(where: { $0.codes.contains(where: codes.contains) }) {
            return known
        }
        return status == nil && hasRateLimitCode ? .rate : nil
    }

    /// These codes are general: vendors also send them with the more specific ones in `Meaning.codes`.
    private var hasRateLimitCode: Bool { codes.contains("rate_limit_error") || codes.contains("rate_limit_exceeded") }

    /// Clients discard history after an overflow, so similar words about a rate limit, a schema or a quoted value do
    /// not count.
    private func describesOverflow(_ text: String) -> Bool {
        if hasRateLimitCode || ["per min", "per day", "please wait"].contains(where: text.contains) { return false }
        if ["invalid schema", "invalid 'tools", "tools.", "tools["].contains(where: text.hasPrefix) { return false }
        return Meaning.contextLength.words.contains(where: Self.withoutQuotations(text).contains)
    }

    /// Removes short quoted values, which come from the request. A proxy may quote the vendor's whole message.
    private static func withoutQuotations(_ text: String) -> String {
        let longestValue = 24
        let parts = text.split(separator: "'", omittingEmptySubsequences: false)
        let kept = parts.indices.filter { place in
            guard place > 0, place < parts.count - 1, parts[place].count <= longestValue else { return true }
            return parts[place - 1].last?.isLetter == true || parts[place - 1].hasSuffix(": ") && text.contains("{")
        }
        return kept.map { parts[$0] }.joined(separator: "'")
    }
}
