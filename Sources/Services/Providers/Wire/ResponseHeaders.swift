import Egress

/// What the headers of a provider's response add to the record of the call.
struct ResponseHeaders: Sendable {
    /// The platforms come first, because their support asks for their own ID.
    private static let requestIDNames = ["x-amzn-requestid", "apim-request-id", "request-id", "x-request-id"]
    private static let requestIDBytes = 1...128

    let requestID: String?
    private let tier: ServiceTier?

    init(_ headers: [HTTPHeader], of provider: ProviderConfiguration) {
        requestID = Self.requestIDNames.lazy.compactMap { Self.requestID(headers[$0]) }.first
        tier = provider.platform == .bedrock ? ServiceTier(headers["x-amzn-bedrock-service-tier"]) : nil
    }

    /// Returns nil for a text that is not fit to be stored as an ID.
    static func requestID(_ text: String?) -> String? {
        guard let text, requestIDBytes.contains(text.utf8.count) else { return nil }
        return text.utf8.allSatisfy { $0 > UInt8(ascii: " ") && $0 <= UInt8(ascii: "~") } ? text : nil
    }

    func addingTier(to usage: TokenUsage) -> TokenUsage {
        var usage = usage
        usage.tier = tier ?? usage.tier
        return usage
    }
}

extension ProviderCall.Answer {
    mutating func add(_ headers: ResponseHeaders) {
        requestID = headers.requestID ?? requestID
        usage = usage.map(headers.addingTier)
    }
}
