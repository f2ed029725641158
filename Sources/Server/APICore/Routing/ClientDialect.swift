package import JSON

/// The credentials and the error format of clients that were written for another API.
package final class ClientDialect: Sendable {
    /// Requests under this prefix that match no route get the dialect's error format too.
    let pathPrefix: String
    /// Returns the request's credential in the form of an `Authorization` header.
    let authorization: @Sendable (Call) async -> String?
    /// Adds the members in which these clients look for an error to the problem document.
    let writeError: @Sendable (Problem, inout JSONWriter) -> Void

    package init(
        pathPrefix: String, authorization: @escaping @Sendable (Call) async -> String?,
        writeError: @escaping @Sendable (Problem, inout JSONWriter) -> Void
    ) {
        self.pathPrefix = pathPrefix
        self.authorization = authorization
        self.writeError = writeError
    }
}
