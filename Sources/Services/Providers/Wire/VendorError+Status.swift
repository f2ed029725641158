extension VendorError {
    /// The HTTP status of the error types and codes of OpenAI, Azure, Anthropic and Google, in lower case.
    private static let codesByStatus: [Int: Set<String>] = [
        400: [
            "bad_request", "badrequest", "badrequesterror", "validation", "validation_error", "user_error",
            "failed_precondition", "out_of_range", "data_residency_mismatch", "empty_image_file",
            "failed_to_download_image", "tool_use_failed", "json_validate_failed", "previous_response_not_found",
        ],
        401: ["unauthenticated"],
        403: ["permission_error", "permission_denied"],
        404: ["not_found_error", "not_found", "deploymentnotfound"],
        429: [
            "rate_limit_error", "rate_limit_exceeded", "ratelimitreached", "too_many_requests", "resource_exhausted",
        ],
    ]
    /// Vendors keep adding codes of these families, all of which describe the request.
    private static let requestCodePrefixes = ["invalid_", "image_", "unsupported_", "missing_"]

    /// The status that Bedrock's exceptions have at other vendors. Bedrock sends 400 for an exceeded quota.
    private static let awsStatuses = [
        "validationexception": 400, "accessdeniedexception": 403, "resourcenotfoundexception": 404,
        "modeltimeoutexception": 408, "throttlingexception": 429, "servicequotaexceededexception": 429,
        "modelnotreadyexception": 429, "serviceunavailableexception": 503,
    ]

    /// The status that an error inside a stream would have had outside, judging by its most specific known code.
    var impliedStatus: Int? {
        for code in codes {
            if let known = Self.codesByStatus.first(where: { $0.value.contains(code) }) { return known.key }
            if Self.requestCodePrefixes.contains(where: code.hasPrefix) { return 400 }
        }
        return nil
    }

    /// - Parameter name: the name of the exception, which a namespace may follow after a colon.
    static func status(ofAWSException name: String) -> Int? { awsStatuses[name.prefix { $0 != ":" }.lowercased()] }

    /// Whether the access policy of AWS, Google Cloud or Azure denies the call.
    var isMissingPermission: Bool {
        let phrases = ["not authorized to perform", "denied on resource", "lacks the required data action"]
        return codes.contains("iam_permission_denied") || phrases.contains(where: message.lowercased().contains)
    }
}
