package import JSON
package import NIOCore

package typealias NamedSchema = (name: String, schema: JSONValue)

/// The routes of one subject. The server derives routing, authorization, CORS and the OpenAPI document from them.
package protocol RouteGroup: Sendable {
    var routes: [Route] { get }
    /// The schemas that the group adds to the OpenAPI document. A route may also name those of other groups.
    var schemas: [NamedSchema] { get }
    /// Descriptions of the group's own path parameters and request headers.
    var parameters: [ParameterDescription] { get }
    /// The group's own response headers, which pages of the allowed origins may read.
    var exposedHeaders: [String] { get }
    /// The operations that it opens to conversation tokens. They may be those of other groups.
    var tokenHandlers: [TokenHandler] { get }
}

extension RouteGroup {
    package var schemas: [NamedSchema] { [] }
    package var parameters: [ParameterDescription] { [] }
    package var exposedHeaders: [String] { [] }
    package var tokenHandlers: [TokenHandler] { [] }
}

/// Handles an operation for conversation tokens, which never reach a route's own handler. It checks permissions itself.
package struct TokenHandler: Sendable {
    let operation: String
    let handle: Route.Handler

    package init(_ operation: String, handle: @escaping Route.Handler) {
        self.operation = operation
        self.handle = handle
    }
}

/// A group whose clients stay connected, so that it starts, drains and stops with the server.
package protocol StreamingRouteGroup: RouteGroup {
    /// A handler for one HTTP/1 connection. It sees each request before the router does.
    func upgradeHandler() -> any RemovableChannelHandler
    func start()
    /// Returns when the last client has disconnected.
    func drain() async
    func stop(freesThreads: Bool)
}

/// What the OpenAPI document says about a path parameter or a request header, on every route that has it.
package struct ParameterDescription: Sendable {
    let name: String
    let description: String?
    let schema: JSONValue

    package init(_ name: String, _ description: String?, _ schema: JSONValue) {
        self.name = name
        self.description = description
        self.schema = schema
    }
}
