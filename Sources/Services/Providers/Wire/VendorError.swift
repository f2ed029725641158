import Egress
import FoundationEssentials
import JSON

/// The error body of a provider, in any of the shapes that they use:
/// `{"error":{"message","type","code"}}`, `{"error":"…"}`, `{"message":"…"}`, `{"detail":"…"}`, `{"detail":[…]}`,
/// `{"message":{"detail":[…]}}`, `{"title","detail"}`, one of these in an array, or no JSON at all.
struct VendorError {
    /// Cut, on one line, without the key.
    let message: String
    let isJSON: Bool
    /// `error.code`, `error.type`, `error.status` and their like, lower case.
    let codes: [String]
    /// The status that an error inside a 2xx response would have had, where it says.
    let status: Int?
    /// The status of the model's own error, which Bedrock wraps in a 424.
    let originalStatus: Int?
    /// What the body, not the head, asks to wait: Gemini's `RetryInfo`, or words.
    let retryAfter: String?

    init(_ body: [UInt8], keys: [ProviderKey], limits: ProviderLimits) {
        let json = JSONValue.read(body)
        // The text is cut only after masking, so that no part of a long token remains.
        let raw = String(decoding: body.prefix(limits.errorBodyBytes), as: UTF8.self)
        self.init(json?[0] ?? json ?? .null, raw: raw, keys: keys, limits: limits)
    }

    /// `raw` is the message where the JSON has none.
    init(_ json: JSONValue, raw: String, keys: [ProviderKey], limits: ProviderLimits) {
        isJSON = json != .null
        let error = json["error"]
        let found =
            [
                error?["message"], error, json["message"], json["detail"], json["detail"]?[0]?["msg"],
                json["message"]?["detail"]?[0]?["msg"], json["title"], json["Message"],
            ].lazy.compactMap { $0?.stringValue }.first
        message = VendorError.presentable(found ?? raw, keys: keys, limits: limits)
        let places = [
            error?["code"], error?["type"], error?["status"], error?["details"]?[0]?["reason"], json["code"],
            json["type"], json["error_type"],
        ]
        codes = places.compactMap { $0?.stringValue?.lowercased() ?? $0?.integer.map { "\($0)" } }
        status = Self.errorStatus(error?["code"] ?? json["code"]) ?? Self.errorStatus(error?["status_code"])
        originalStatus = Self.errorStatus(json["originalStatusCode"])
        retryAfter =
            error?["details"]?.arrayValue?.lazy.compactMap { $0["retryDelay"]?.stringValue }.first
            ?? VendorError.wait(in: message)
    }

    /// Azure and LiteLLM write the status as text.
    private static func errorStatus(_ value: JSONValue?) -> Int? {
        guard let status = value?.integer ?? Int(value?.stringValue ?? "") else { return nil }
        return (400..<600).contains(status) ? status : nil
    }

    /// `Please try again in 7.66s`.
    private static func wait(in message: String) -> String? {
        let words = message.split(separator: " ")
        for (place, word) in words.enumerated().dropFirst(2).dropLast()
        where (word == "in" || word == "after") && ["again", "retry"].contains(words[place - 1]) {
            let wait = words[place + 1]
            return String(wait.last == "." || wait.last == "," ? wait.dropLast() : wait)
        }
        return nil
    }

    private static func presentable(_ text: String, keys: [ProviderKey], limits: ProviderLimits) -> String {
        let cut = keys.reduce(text) { $1.masked(in: $0) }.prefix(2 * limits.errorDetailCharacters)
        let masked = AccountMask.apply(to: String(cut))
        let line = String(masked.unicodeScalars.map { $0.properties.generalCategory == .control ? " " : Character($0) })
        return line.count <= limits.errorDetailCharacters ? line : line.prefix(limits.errorDetailCharacters) + "…"
    }
}
