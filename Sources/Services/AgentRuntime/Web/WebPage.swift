public import AnalysisKit
public import Egress
import TextEncoding

/// What a server has answered to one request.
public struct WebPage: Sendable {
    /// That answered, after redirects.
    public let url: EgressURL
    public let status: Int
    public let headers: [HTTPHeader]
    public let body: [UInt8]
    /// From the request to the last byte.
    public let elapsed: Duration
    public var version = HTTPVersion.http1_1

    public init(
        url: EgressURL, status: Int, headers: [HTTPHeader], body: [UInt8], elapsed: Duration,
        version: HTTPVersion = HTTPVersion.http1_1
    ) {
        self.url = url
        self.status = status
        self.headers = headers
        self.body = body
        self.elapsed = elapsed
        self.version = version
    }

    /// Without its parameters, in lower case.
    public var mediaType: String {
        (headers["content-type"] ?? "").prefix { $0 != ";" }.lowercased().trimmed
    }

    public var text: String { String(decoding: body, as: UTF8.self) }
}

/// One request that a tool makes; equal ones are sent once in a run.
public struct WebRequest: Hashable, Sendable {
    public var method = HTTPMethod.get
    public var url: EgressURL
    public var headers: [HTTPHeader] = []
    public var body: [UInt8] = []
    public var followsRedirects = true
    /// False for a request that is sent to be measured: it is sent each time, and its answer not kept.
    public var isKept = true

    public init(_ url: EgressURL) { self.url = url }
}

extension ToolContext {
    /// Asks a server that the task has named, or to which a document refers. Always judged as a user's target.
    /// - Throws: `refusedTarget` where the outbound policy says no; `unreachable` where no whole answer comes; `cancelled`,
    ///   `deadlineExceeded`, `shutDown`, `overloaded`. An answer of any status is an answer.
    public func fetch(_ request: WebRequest) async throws(AgentError) -> WebPage {
        if request.isKept, let known = pages[request] { return known }
        var deadlines = EgressDeadlines(
            firstByte: limits.webFirstByte, idle: limits.webFirstByte, total: limits.webTotal)
        if let deadline { deadlines.total = min(deadlines.total, deadline - .now) }
        guard deadlines.total > .zero else { throw .deadlineExceeded }
        do throws(EgressError) {
            let reply = try await client.collect(
                EgressRequest(
                    request.method, request.url, for: .userTarget, headers: request.headers, body: request.body,
                    deadlines: deadlines, maximumResponseBytes: limits.webBytes,
                    redirects: request.followsRedirects ? .followed : .returned))
            let page = WebPage(
                url: reply.url, status: reply.status, headers: reply.head.headers, body: reply.body,
                elapsed: reply.elapsed, version: reply.head.version)
            if request.isKept { pages[request] = page }
            return page
        } catch {
            throw AgentError(error, at: request.url.description)
        }
    }

    public func fetch(_ url: EgressURL) async throws(AgentError) -> WebPage { try await fetch(WebRequest(url)) }

    /// Sends all at once, so that a slow server costs no more than its own time.
    /// - Returns: what came of each, in the order of the requests.
    public func fetch(_ requests: [WebRequest]) async -> [Result<WebPage, AgentError>] {
        let results: [(Int, Result<WebPage, AgentError>)] = await withTaskGroup(
            of: (Int, Result<WebPage, AgentError>).self
        ) { group in
            for (place, request) in requests.enumerated() {
                group.addTask {
                    do throws(AgentError) {
                        // First by itself: of a tuple that awaits such a call, Swift 6.3's optimiser loses the rest.
                        let page = try await fetch(request)
                        return (place, .success(page))
                    } catch {
                        return (place, .failure(error))
                    }
                }
            }
            return await group.reduce(into: []) { $0.append($1) }
        }
        return results.sorted { $0.0 < $1.0 }.map { $0.1 }
    }
}

extension AgentError {
    /// - Parameter place: the URL or host that was asked, without a query.
    public init(_ error: EgressError, at place: String) {
        switch error {
        case .policyDenied(let denial): self = .refusedTarget(place, reason: "\(denial)")
        case .cancelled: self = .cancelled
        case .overloaded: self = .overloaded
        case .shutDown: self = .shutDown
        case .invalidRequest(let reason), .tls(let reason), .protocolViolation(let reason):
            self = .unreachable(place, reason: reason)
        case .connect(let reason), .connectionLost(let reason):
            self = .unreachable(place, reason: reason, mayPass: true)
        case .resolution(let failure):
            self = .unreachable(
                place, reason: "the name gives no address: \(failure)", mayPass: failure == .temporary)
        case .timeout(let phase):
            self = .unreachable(place, reason: "no answer in time (\(phase.rawValue))", mayPass: true)
        case .tooLarge: self = .unreachable(place, reason: "the answer is too large")
        }
    }
}
