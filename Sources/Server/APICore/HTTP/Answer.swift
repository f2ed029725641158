package import HTTPTypes
package import JSON

/// What a route gives back. The responder adds what every answer has.
package struct Answer: Sendable {
    package var status: Int
    package var headers: HTTPFields = [:]
    package var body: [UInt8]
    /// Takes the place of `body` where it is made while it is sent.
    package var stream: Stream?
    /// The stream mostly waits for something to happen: the request is no work, and takes no place among those that
    /// are.
    package var isForListener = false
    /// Sent while the stream is silent. Each write must then end with a whole event, and the stream needs its own timeouts.
    package var keepAlive: [UInt8]?
    /// The connection cannot be used for another request.
    var closesConnection = false
    /// What was wrong, for logs.
    package var problem: ProblemCode?

    /// Writes a body piece by piece; each `write` waits while the client is slow. The head has gone before: an error can
    /// only end the body, and the connection with it.
    package typealias Stream = @Sendable (_ write: ([UInt8]) async throws -> Void) async throws -> Void

    package init(status: Int, body: [UInt8] = []) {
        self.status = status
        self.body = body
    }

    /// Including those that the responder adds.
    private static let usualHeaderCount = 16

    /// Adds to `Preference-Applied`.
    package mutating func noteApplied(_ preference: String) {
        let earlier = headers[.preferenceApplied]
        headers[.preferenceApplied] = earlier.map { "\($0), \(preference)" } ?? preference
    }

    package static func json(_ body: [UInt8], status: Int = 200) -> Answer {
        var answer = Answer(status: status, body: body)
        answer.headers.reserveCapacity(usualHeaderCount)
        answer.headers[.contentType] = "application/json"
        return answer
    }

    package static func json(status: Int = 200, _ body: (inout JSONWriter) -> Void) -> Answer {
        json(JSONWriter.document { $0.object(body) }, status: status)
    }

    package static func stream(type: String, _ body: @escaping Stream) -> Answer {
        var answer = Answer(status: 200)
        answer.headers[.contentType] = type
        answer.stream = body
        return answer
    }

    package static func text(_ text: String, type: String) -> Answer {
        var answer = Answer(status: 200, body: Array(text.utf8))
        answer.headers[.contentType] = type
        return answer
    }
}
