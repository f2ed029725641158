package import HTTPTypes
import JSON

/// A request that cannot be answered as asked: RFC 9457.
package struct Problem: Error, Sendable {
    package var code: ProblemCode
    /// One sentence about this very request. No secrets, no insides.
    package var detail: String?
    /// Each field that is wrong, in the order found.
    package var fields: [FieldProblem] = []
    package var retryAfterSeconds: UInt64?
    package var headers: HTTPFields = [:]
    /// The connection cannot be used for another request.
    var closesConnection = false

    package init(_ code: ProblemCode, _ detail: String? = nil, fields: [FieldProblem] = []) {
        self.code = code
        self.detail = detail
        self.fields = fields
        retryAfterSeconds = code.retryAfterSeconds
    }

    /// One field that is wrong.
    package static func invalid(_ field: String, _ message: String) -> Problem {
        Problem(.invalid, fields: [FieldProblem(field, message)])
    }

    package static func badRequest(_ field: String, _ message: String) -> Problem {
        Problem(.badRequest, fields: [FieldProblem(field, message)])
    }

    package func answer(instance: String, requestID: String, dialect: ClientDialect? = nil) -> Answer {
        let body = document(instance: instance, requestID: requestID, dialect: dialect)
        var answer = Answer(status: code.status, body: body)
        answer.headers = headers
        answer.headers[.contentType] = "application/problem+json"
        if let retryAfterSeconds { answer.headers[.retryAfter] = String(retryAfterSeconds) }
        answer.closesConnection = closesConnection
        answer.problem = code
        return answer
    }

    package func document(instance: String, requestID: String, dialect: ClientDialect? = nil) -> [UInt8] {
        JSONWriter.document { json in
            json.object { json in
                json.field("type", "/problems/\(code.rawValue)")
                json.field("title", code.title)
                json.field("status", code.status)
                if let sentence { json.field("detail", sentence) }
                json.field("instance", instance)
                json.field("request_id", requestID)
                dialect?.writeError(self, &json)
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
    package var sentence: String? { detail ?? fields.first.map { "\($0.field): \($0.message)" } }
}

package struct FieldProblem: Equatable, Sendable {
    package var field: String
    package var message: String

    package init(_ field: String, _ message: String) {
        self.field = field
        self.message = message
    }
}
