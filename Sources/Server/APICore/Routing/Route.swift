import Access
import HTTPTypes
import JSON

/// One line of the route table: what the router matches, what the caller must be allowed, what OpenAPI says, who
/// answers.
struct Route: Sendable {
    typealias Handler = @Sendable (Call) async throws(Problem) -> Answer

    /// A route without a declared access does not compile.
    enum Access: Sendable {
        case open
        case needs(Permission)
        /// For what is done to the task that the path names first: it must also be the caller's own, unless the caller
        /// reaches all (`Handlers.guarded`).
        case needsForTask(Permission)
        /// For what shows each caller as much as it may see.
        case needsOne(of: [Permission])

        /// Any of these lets a caller in; empty: anybody.
        var permissions: [Permission] {
            switch self {
            case .open: []
            case .needs(let permission), .needsForTask(let permission): [permission]
            case .needsOne(let permissions): permissions
            }
        }
    }

    enum Body: Sendable {
        case none
        /// A JSON object of that schema; it may be missing if `isOptional`.
        case json(schema: String, isOptional: Bool)
        /// Any bytes, which the handler reads from `Call.stream`.
        case stream
    }

    struct Response: Sendable {
        var status: Int
        var description: String
        /// The name of a schema; nil for answers without a JSON body.
        var schema: String?
        /// It can also come as a stream of events (`text/event-stream`).
        var streams: Bool

        init(_ status: Int, _ description: String, schema: String? = nil, streams: Bool = false) {
            self.status = status
            self.description = description
            self.schema = schema
            self.streams = streams
        }
    }

    var method: HTTPRequest.Method
    /// Such as `/api/v1/tasks/{task_id}`. A last name with a star, `{model*}`, stands for all that is left, slashes
    /// included.
    var path: String
    var access: Access
    /// Answered however busy the node is.
    var isProbe = false
    /// Nil as long as it is to be used.
    var deprecation: Deprecation?
    /// Models answer it: that may take `modelSeconds`, costs money, and ends when the client goes away.
    var asksModels = false
    /// A call of a worker: as frequent as steps, so it has no rate limit and no log line, and it ends with its client.
    var isOfWorker = false
    /// Its body is larger, and it takes as long as that needs.
    var isBatch = false
    /// Another server writes its query, and may say more there than anybody here knows.
    var takesOtherQuery = false
    /// Unique, for generated clients.
    var operation: String
    var summary: String
    var query: [QueryParameter] = []
    var headers: [String] = []
    var body = Body.none
    var responses: [Response]
    var handler: Handler
}

extension Route {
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
struct QueryParameter: Sendable {
    var name: String
    var description: String
    var schema: JSONValue
    var isRequired = false
}
