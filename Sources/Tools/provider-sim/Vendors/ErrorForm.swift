/// The shape of a vendor's error body.
enum ErrorForm {
    /// `{"error":{"message","type","param","code"}}`
    case openAI
    /// The same members without the object around them.
    case flat
    /// RFC 9457.
    case problem
    /// `{"object":"error","message","type","param","code"}`
    case mistral
    /// A business code inside `error`, apart from the status.
    case glm
    case gemini
    /// `{"code","error"}`
    case grok
    /// `{"message","id"}`
    case cohere
    /// No code, only a type.
    case kimi
    case qwen
    case openRouter
    /// `{"detail"}`
    case detail
    /// `{"error"}`
    case ollama
    case anthropic

    /// - Parameter retrySeconds: for those that say it in the body.
    func body(_ status: Int, _ error: ErrorCode, retrySeconds: Double?) -> String {
        let (message, type, code) = (JSON.quoted(error.message), JSON.quoted(error.type), JSON.quoted(error.code))
        let members = #""message":\#(message),"type":\#(type),"param":null,"code":\#(code)"#
        return switch self {
        case .openAI: #"{"error":{\#(members)}}"#
        case .flat: "{\(members)}"
        case .problem: #"{"type":"about:blank","title":\#(type),"status":\#(status),"detail":\#(message)}"#
        case .mistral: #"{"object":"error",\#(members)}"#
        case .glm: #"{"error":{"code":\#(code),"message":\#(message)}}"#
        case .gemini: gemini(status, error, retrySeconds)
        case .grok: #"{"code":\#(type),"error":\#(message)}"#
        case .cohere: #"{"id":"5f0c4e2a-0000-4000-8000-000000000000","message":\#(message)}"#
        case .kimi: #"{"error":{"message":\#(message),"type":\#(type)}}"#
        case .qwen:
            #"{"error":{"code":\#(code),"message":\#(message),"type":\#(type),"param":null},"request_id":"req-1"}"#
        case .openRouter: #"{"error":{"code":\#(status),"message":\#(message),"metadata":{"error_type":\#(code)}}}"#
        case .detail: #"{"detail":\#(message)}"#
        case .ollama: #"{"error":\#(message)}"#
        case .anthropic: #"{"type":"error","error":{"type":\#(type),"message":\#(message)},"request_id":"req_1"}"#
        }
    }

    private func gemini(_ status: Int, _ error: ErrorCode, _ retrySeconds: Double?) -> String {
        let type = "type.googleapis.com/google.rpc."
        let retry = retrySeconds.map { #"{"@type":"\#(type)RetryInfo","retryDelay":"\#($0.shortest)s"}"# }
        let quota = #"{"@type":"\#(type)QuotaFailure","violations":[{"quotaId":"GenerateRequestsPerMinute"}]}"#
        let details = [error.type == "RESOURCE_EXHAUSTED" ? quota : nil, retry].compactMap { $0 }
        return #"{"error":{"code":\#(status),"message":\#(JSON.quoted(error.message)),"#
            + #""status":"\#(error.type)","details":[\#(details.joined(separator: ","))]}}"#
    }
}

extension Double {
    /// Without a fraction where there is none.
    var shortest: String { Int(exactly: self).map { "\($0)" } ?? "\(self)" }
}
