package import Access
package import HTTPTypes
package import JSON

/// One line of the route table: what the router matches, what the caller must be allowed, what OpenAPI says, who
/// answers.
package struct Route: Sendable {
    package typealias Handler = @Sendable (Call) async throws(Problem) -> Answer

    /// A route without a declared access does not compile.
    package enum Access: Sendable {
        case open
        case needs(Permission)
        /// For what is done to the task that the path names first: it must also be the caller's own, unless the caller
        /// reaches all (`RouteAuthorizer`).
        case needsForTask(Permission)
        /// For what shows each caller as much as it may see.
        case needsOne(of: [Permission])

        /// Any of these lets a caller in; empty: anybody.
        package var permissions: [Permission] {
            switch self {
            case .open: []
            case .needs(let permission), .needsForTask(let permission): [permission]
            case .needsOne(let permissions): permissions
            }
        }
    }

    package enum Body: Sendable {
        case none
        /// A JSON object of that schema; it may be missing if `isOptional`.
        case json(schema: String, isOptional: Bool)
        /// Any bytes, which the handler reads from `Call.stream`.
        case stream(mayBeEmpty: Bool)
    }

    package struct Response: Sendable {
        package var status: Int
        package var description: String
        /// The name of a schema; nil for answers without a JSON body.
        package var schema: String?
        /// It can also come as a stream of events (`text/event-stream`).
        package var streams: Bool

        package init(_ status: Int, _ description: String, schema: String? = nil, streams: Bool = false) {
            self.status = status
            self.description = description
            self.schema = schema
            self.streams = streams
        }
    }

    package var method: HTTPRequest.Method
    /// Such as `/api/v1/tasks/{task_id}`. A last name with a star, `{model*}`, stands for all that is left, slashes
    /// included.
    package var path: String
    package var access: Access
    package var traits: RouteTraits
    /// Nil as long as it is to be used.
    var deprecation: Deprecation?
    /// Another server writes its query, and may say more there than anybody here knows.
    package var takesOtherQuery: Bool
    /// Unique, for generated clients.
    package var operation: String
    /// The action of its audit events.
    package let auditAction: String
    package var summary: String
    package var query: [QueryParameter]
    package var headers: [String]
    package var body: Body
    package var responses: [Response]
    package var handler: Handler
    /// Runs instead of `handler` for a conversation token. Without one, the route refuses such tokens.
    var tokenHandler: TokenHandler?

    /// - Parameter auditAction: by default the operation with its verb moved to the end, so that `purge_dead_letter`
    ///   becomes `dead_letter.purge`.
    package init(
        method: HTTPRequest.Method, path: String, access: Access, traits: RouteTraits = RouteTraits(),
        deprecation: Deprecation? = nil, takesOtherQuery: Bool = false, operation: String, auditAction: String? = nil,
        summary: String, query: [QueryParameter] = [], headers: [String] = [], body: Body = .none,
        responses: [Response], handler: @escaping Handler
    ) {
        self.method = method
        self.path = path
        self.access = access
        self.traits = traits
        self.deprecation = deprecation
        self.takesOtherQuery = takesOtherQuery
        self.operation = operation
        self.auditAction = auditAction ?? operation.split(separator: "_", maxSplits: 1).reversed().joined(separator: ".")
        self.summary = summary
        self.query = query
        self.headers = headers
        self.body = body
        self.responses = responses
        self.handler = handler
    }
}

extension Route {
    var isProbe: Bool { traits.requestClass == .probe }

    /// Answered only where administration is, if that has a listener of its own.
    var isAdministrative: Bool {
        !access.permissions.isEmpty && access.permissions.allSatisfy(\.isAdministrative)
    }

    /// Whether the path names a task, first of all.
    var isAboutTask: Bool { path.contains("/{task_id}") }
}

extension Permission {
    /// Of what permissions are about when they let somebody administer the cluster.
    private static let administration: Set<Substring> = ["audit", "cluster", "system", "user"]

    var isAdministrative: Bool { Self.administration.contains(rawValue.prefix { $0 != ":" }) }
}

/// One name that a query may have.
package struct QueryParameter: Sendable {
    package var name: String
    package var description: String
    package var schema: JSONValue
    package var isRequired = false
}

extension QueryParameter {
    package init(_ name: String, _ description: String, _ schema: JSONValue) {
        self.init(name: name, description: description, schema: schema)
    }

    package static let consistency = QueryParameter(
        "consistency",
        """
        Read consistency. `strong`: includes all acknowledged writes. `session`: at least as recent as `X-Amas-Index`; \
        without that header, this node's state, except that a task's completion is confirmed with the cluster. \
        `stale`: this node's state, even without a quorum.
        """,
        ["type": "string", "enum": ["strong", "session", "stale"], "default": "session"])
}
