import HTTPTypes
import JSON

/// A request that cannot be answered as asked: RFC 9457.
struct Problem: Error, Sendable {
    var code: ProblemCode
    /// One sentence about this very request. No secrets, no insides.
    var detail: String?
    /// Each field that is wrong, in the order found.
    var fields: [FieldProblem] = []
    var retryAfterSeconds: UInt64?
    var headers: HTTPFields = [:]
    /// The connection cannot be used for another request.
    var closesConnection = false

    init(_ code: ProblemCode, _ detail: String? = nil, fields: [FieldProblem] = []) {
        self.code = code
        self.detail = detail
        self.fields = fields
        retryAfterSeconds = code.retryAfterSeconds
    }

    /// One field that is wrong.
    static func invalid(_ field: String, _ message: String) -> Problem {
        Problem(.invalid, fields: [FieldProblem(field, message)])
    }

    static func badRequest(_ field: String, _ message: String) -> Problem {
        Problem(.badRequest, fields: [FieldProblem(field, message)])
    }

    func answer(instance: String, requestID: String) -> Answer {
        var answer = Answer(status: code.status, body: document(instance: instance, requestID: requestID))
        answer.headers = headers
        answer.headers[.contentType] = "application/problem+json"
        if let retryAfterSeconds { answer.headers[.retryAfter] = String(retryAfterSeconds) }
        answer.closesConnection = closesConnection
        answer.problem = code
        return answer
    }

    func document(instance: String, requestID: String) -> [UInt8] {
        JSONWriter.document { json in
            json.object { json in
                json.field("type", "/problems/\(code.rawValue)")
                json.field("title", code.title)
                json.field("status", code.status)
                if let sentence { json.field("detail", sentence) }
                json.field("instance", instance)
                json.field("request_id", requestID)
                if instance.hasPrefix("/v1/") { openAIError(&json) }
                guard !fields.isEmpty else { return }
                json.name("errors")
                json.array(of: fields) { json, field in
                    json.object { json in
                        json.field("field", field.field)
                        json.field("message", field.message)
                    }
                }
            }
        }
    }
}

extension Problem {
    private var sentence: String? { detail ?? fields.first.map { "\($0.field): \($0.message)" } }

    /// What is wrong where clients of the OpenAI API look for it.
    func openAIError(_ json: inout JSONWriter) {
        json.field(
            "error",
            object: { json in
                json.field("message", sentence ?? code.title)
                json.field("type", openAIType)
                json.field("code", code.rawValue)
                json.field("param", fields.first?.field)
            })
    }

    private var openAIType: String {
        switch code.status {
        case 401: "authentication_error"
        case 403: "permission_error"
        case 429: code == .rateLimited ? "requests" : "insufficient_quota"
        case 500...: "server_error"
        default: "invalid_request_error"
        }
    }
}

struct FieldProblem: Equatable, Sendable {
    var field: String
    var message: String

    init(_ field: String, _ message: String) {
        self.field = field
        self.message = message
    }
}
