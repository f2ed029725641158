import Access
import ClusterState
import HTTPTypes
import HummingbirdCore
import Logging
import NIOCore
import NIOHTTPTypes
import Orchestration
import Synchronization
import Telemetry

/// What happens to every request, in this order: ids, route, room, access, limits, body, handler, answer.
struct Responder: RequestHandler {
    let context: APIContext
    let table: RouteTable
    let origins: CrossOrigin
    let serviceLevels: ServiceLevels
    /// Sent as `X-Amas-Node`; nil: not sent.
    let nodeName: String?

    /// Whether answers go out under TLS.
    var isSecure: Bool { context.configuration.tls != nil }

    func respond(_ request: Request, _ writer: consuming ResponseWriter, _ channel: any Channel) async throws {
        let start = ContinuousClock.now
        let busy = context.condition.enter()
        metrics.activeRequests.add(1)
        var isAtWork = true
        var countedUser: String?
        defer { if isAtWork { endWork(of: countedUser) } }
        var call = makeCall(request.head, channel)
        var answer: Answer
        var heldBytes = 0
        var isProxied: Bool = false
        defer {
            if heldBytes > 0 {
                context.condition.withBodyBytes(isProxied: isProxied) { $0.release(heldBytes, of: call.shareOwner) }
            }
        }
        var memory: RequestMemory?
        defer { memory?.end() }
        var reader: ReaderMemory?
        defer { withExtendedLifetime(reader) {} }
        do {
            switch try await admit(&call, busy: busy) {
            case .answered(let early): answer = early
            case .route(let route):
                if !route.isProbe {
                    try takeShare(for: call.shareOwner)
                    countedUser = call.shareOwner
                }
                startSpan(&call, since: start)
                if !route.traits.isProxied, let caller = call.principal {
                    memory = RequestMemory(in: context.valueMemory, overdraft: context.valueOverdraft, for: caller.name)
                }
                isProxied = route.traits.isProxied
                try await readBody(route, request, &call, writer, channel, memory, heldBytes: &heldBytes)
                let complete = call
                let handle = { [memory] in
                    try await LogContext.with(requestID: complete.requestID, trace: complete.trace) {
                        try await Waits.$owner.withValue(complete.shareOwner) {
                            try await RequestMemory.$current.withValue(memory) { try await route.handler(complete) }
                        }
                    }
                }
                if call.requestClass != .waiting {
                    answer = try await handle()
                } else if route.traits.endsWithClient {
                    answer = try await ClientWatch.run(on: channel, handle)
                } else {
                    answer = try await ClientWatch.$waitingClient.withValue(channel) { try await handle() }
                }
                reader = try holdForVisitor(answer, call)
            }
        } catch let problem as Problem {
            if [.forbidden, .loginTooOld].contains(problem.code) { noteRefusal(problem, call) }
            answer = problem.answer(
                instance: call.path, requestID: call.requestID.rawValue,
                dialect: call.traits.dialect ?? table.dialect(of: call.path))
            // The rest of the body may be gigabytes.
            if call.stream != nil || call.bodyFilter != nil { answer.closesConnection = true }
            // A balancer can tell by nothing but the status whether to ask another node.
            if problem.code.isOfNode, call.header(.retryOn) == "504" { answer.status = 504 }
        }
        complete(&answer, call)
        if answer.stream != nil { call.requestClass = .waiting }
        if answer.isForListener {
            isAtWork = false
            endWork(of: countedUser)
        }
        // What is streamed is told of at its end.
        if answer.stream == nil { tell(call, answer, since: start) }
        defer { if answer.stream != nil { tell(call, answer, since: start) } }
        let head = HTTPResponse(status: .init(code: answer.status), headerFields: answer.headers)
        try await writer.write(response: head, body: body(of: answer, call, channel))
    }

    /// Nil unless the response is large and its reader has a conversation token.
    private func holdForVisitor(_ answer: Answer, _ call: Call) throws(Problem) -> ReaderMemory? {
        guard call.isFromVisitor, answer.body.count > ReaderMemory.pieceBytes else { return nil }
        let reader = ReaderMemory(for: call, in: context)
        guard reader.grow(to: answer.body.count) else {
            let outcome = call.head.method == .get ? "try again" : "the request was applied, so read its result again"
            throw Problem(.overloaded, "this node is busy with large replies; \(outcome)")
        }
        return reader
    }

    private func takeShare(for user: String) throws(Problem) {
        let limit: Int = limits.requestsInFlight
        guard context.condition.requests.withLock({ $0.take(for: user, limit: limit, reserve: limit) }) else {
            throw refuseAsBusy()
        }
    }

    private func refuseAsBusy() -> Problem {
        metrics.refusals.with("in_flight").increment()
        return Problem(.overloaded, "this node has reached its limit of \(limits.requestsInFlight) requests in flight")
    }

    private func endWork(of user: String?) {
        if let user { context.condition.requests.withLock { $0.release(of: user) } }
        context.condition.leave()
        metrics.activeRequests.add(-1)
    }

    @inline(never)
    private func makeCall(_ head: HTTPRequest, _ channel: any Channel) -> Call {
        var random = BatchedRandom()
        let requestID = RequestID.accepting(head.headerFields[.requestID], using: &random)
        let path = head.path ?? "/"
        return Call(
            head: head, parameters: [], query: .none, body: [], principal: nil,
            origin: Origin(
                of: head, peer: channel.remoteAddress, behind: context.configuration.proxies,
                requestID: requestID.rawValue),
            requestID: requestID,
            trace: .continuing(
                traceparent: head.headerFields[values: .traceparent],
                tracestate: head.headerFields[values: .tracestate], sampled: false,
                using: &random),
            path: String(path.prefix { $0 != "?" }), template: "none")
    }

    private enum Admission {
        case route(Route)
        /// Answered without a handler.
        case answered(Answer)
    }

    private func admit(_ call: inout Call, busy: Int) async throws(Problem) -> Admission {
        var route: Route
        switch table.match(call.head.method, call.path[...]) {
        case .nothing: throw Problem(.notFound, "path not found")
        case .otherMethods(let methods):
            return .answered(try origins.otherMethod(call, allowed: methods, takesTokens: takesTokens(preflight: call)))
        case .route(let found, let parameters): (route, call.parameters) = (found, parameters)
        }
        call.bind(to: route)
        let prefersWait = route.traits.requestClass == .immediate && (try? call.wait(limits: limits)) != nil
        call.requestClass = prefersWait ? .waiting : route.traits.requestClass
        guard busy <= SharedLimit(limits.requestsInFlight).capacity || route.isProbe else { throw refuseAsBusy() }
        try await identify(route, &call)
        call.rate = context.rates.admit(call, to: route)
        try requireRate(call)
        if call.principal?.conversationToken != nil {
            guard let handler = route.tokenHandler else {
                throw Problem(.forbidden, "a conversation token cannot use this operation")
            }
            route.handler = handler.handle
        } else {
            try requirePermission(route, call)
        }
        try requireRepeatable(route, call)
        let query = (call.head.path ?? "").drop { $0 != "?" }.dropFirst()
        if !query.isEmpty {
            call.query = try QueryItems(parsing: query, limit: limits.queryItems)
            // Probes are asked by programs with habits of their own, `?verbose` for one.
            if !route.isProbe, !route.takesOtherQuery { try call.query.requireNames(route.query.map(\.name)) }
        }
        return .route(route)
    }

    private func takesTokens(preflight call: Call) -> Bool {
        guard let method = call.header(.accessControlRequestMethod).flatMap({ HTTPRequest.Method($0) }),
            case .route(let route, _) = table.match(method, call.path[...])
        else { return false }
        return route.tokenHandler != nil
    }

    private func authenticate(_ credential: String?, from origin: Origin) -> Result<Principal, AccessRefusal> {
        if let token = ConversationToken(authorization: credential) { return context.access.holder(of: token) }
        return context.access.authenticate(credential, from: origin)
    }

    private func requireRate(_ call: Call) throws(Problem) {
        guard let rate = call.rate, !rate.isAdmitted else { return }
        metrics.refusals.with("rate").increment()
        throw rate.problem
    }

    private func requirePermission(_ route: Route, _ call: Call) throws(Problem) {
        let permissions = route.access.permissions
        guard let principal = call.principal, !permissions.contains(where: { principal.may($0) }) else { return }
        let names = permissions.map(\.rawValue).joined(separator: " or ")
        throw Problem(.forbidden, "permission \(names) is required")
    }

    /// Whoever sends a key relies on it: where the cluster cannot keep it that is said, and nothing done. Questions to
    /// models change nothing, and are asked again.
    private func requireRepeatable(_ route: Route, _ call: Call) throws(Problem) {
        guard route.method == .post, !route.traits.isProxied, try call.idempotencyKey(limits: limits) != nil,
            !route.headers.contains("Idempotency-Key")
        else { return }
        throw .badRequest(
            "Idempotency-Key", "is not supported by this operation: check the outcome before you retry")
    }

    /// Who calls, unless the route is open.
    private func identify(_ route: Route, _ call: inout Call) async throws(Problem) {
        guard !route.access.permissions.isEmpty else { return }
        let credential =
            if let dialect = route.traits.dialect { await dialect.authorization(call) } else {
                call.authorization(for: route)
            }
        var caller = authenticate(credential, from: call.origin)
        // Another node may have issued the credential a moment ago.
        if case .failure(.invalid) = caller, (try? await cluster.read(.strong)) != nil {
            caller = authenticate(credential, from: call.origin)
        }
        switch caller {
        case .success(let principal): call.principal = principal
        case .failure(let refusal):
            var problem = Problem(refusal)
            if route.opensToBrowsers, call.accepts("text/html") { problem.askPerson() }
            // Whoever guesses is held up before it is written down. A token that has expired was no guess.
            if refusal == .invalid {
                call.rate = context.rates.admitFailure(from: call.origin)
                try requireRate(call)
            }
            if refusal != .missing, refusal != .unavailable { noteRefusal(problem, call) }
            // Whoever is unknown need not send a body.
            problem.closesConnection = call.head.method == .post
            throw problem
        }
    }

    /// Whoever is turned away with a credential in hand, or for want of a permission, is worth a record.
    @inline(never)
    private func noteRefusal(_ problem: Problem, _ call: Call) {
        var call = call
        if call.isFromVisitor { call.principal = nil }
        // The chain is permanent, and a conversation's key may be the text of a visitor.
        var act = call.act(call.template.contains("/{key}") ? call.template : call.path)
        act.resultCode = .refused
        // Whatever a stranger or a visitor asks for, it is one record for an address and second.
        if call.principal == nil {
            act.action = "auth.authenticate"
            act.resource = ""
        }
        if let reason = problem.detail { act.details += act.details.isEmpty ? reason : ": \(reason)" }
        trail.note(act, tenant: call.tenant)
    }

    // MARK: The answer

    @inline(never)
    private func complete(_ answer: inout Answer, _ call: Call) {
        answer.omitKnownVersion(call)
        call.deprecation?.announce(in: &answer)
        answer.headers[.requestID] = call.requestID.rawValue
        if call.span != nil { answer.headers[.serverTiming] = "trace;desc=\(call.trace.traceparent)" }
        answer.headers[.date] = context.condition.date(clock())
        SecurityHeaders.add(to: &answer.headers, isSecure: isSecure)
        call.rate?.add(to: &answer.headers)
        if answer.headers[.cacheControl] == nil {
            // Tokens and keys are in no cache, not even the browser's own.
            answer.headers[.cacheControl] = call.traits.isConfidential ? "no-store" : "private, no-cache"
        }
        if answer.status != 204 && answer.status != 304 && answer.stream == nil {
            answer.headers[.contentLength] = String(answer.body.count)
        }
        if let nodeName { answer.headers[.amasNode] = nodeName }
        // NIO's decoder reads nothing behind a request that wanted another protocol, be it `h2c` or a refused
        // WebSocket.
        if context.condition.isLeaving || call.header(.upgrade) != nil || call.head.method == .connect {
            answer.closesConnection = true
        }
        if answer.closesConnection { answer.headers[.connection] = "close" }
        origins.allow(call, &answer)
    }

    private func body(of answer: Answer, _ call: Call, _ channel: any Channel) -> ResponseBody {
        if call.head.method == .head { return ResponseBody() }
        let isPaced = call.isFromVisitor && (answer.stream != nil || answer.body.count > ReaderMemory.pieceBytes)
        if isPaced { channel.triggerUserOutboundEvent(RequestGuard.VisitorReads(), promise: nil) }
        guard let stream = answer.stream else {
            guard isPaced else {
                return answer.body.isEmpty ? ResponseBody() : ResponseBody(byteBuffer: ByteBuffer(bytes: answer.body))
            }
            return ResponseBody(contentLength: answer.body.count) { writer in
                for piece in answer.body.pieces { try await writer.write(ByteBuffer(bytes: piece)) }
                try await writer.finish(nil)
            }
        }
        if let bytes = answer.keepAlive {
            channel.triggerUserOutboundEvent(RequestGuard.KeepAlive(bytes: bytes), promise: nil)
        }
        return ResponseBody { writer in
            try await ClientWatch.run(on: channel) {
                try await stream { bytes in
                    let pieces = isPaced ? bytes.pieces : [bytes[...]]
                    for piece in pieces { try await writer.write(ByteBuffer(bytes: piece)) }
                }
            }
            try await writer.finish(nil)
        }
    }

    @inline(never)
    private func tell(_ call: Call, _ answer: Answer, since start: ContinuousClock.Instant) {
        let elapsed = ContinuousClock.now - start
        metrics.observe(call, answer.status, elapsed)
        serviceLevels.record(call.requestClass, status: answer.status, elapsed: elapsed)
        endSpan(call, answer)
        log(call, answer, elapsed)
    }

    private func log(_ call: Call, _ answer: Answer, _ elapsed: Duration) {
        let level = Self.level(of: call, answer)
        guard logger.logLevel <= level else { return }
        var metadata = LogContext(requestID: call.requestID, trace: call.trace).metadata
        metadata["http.request.method"] = "\(call.head.method.rawValue)"
        metadata["http.route"] = "\(call.template)"
        metadata["url.path"] = "\(call.path)"
        metadata["http.response.status_code"] = .stringConvertible(answer.status)
        metadata["duration_ms"] = .stringConvertible(elapsed / .milliseconds(1))
        if let problem = answer.problem { metadata["problem"] = "\(problem.rawValue)" }
        if answer.status < 300, let task = answer.headers[.location]?.split(separator: "/").last,
            task.hasPrefix("task_")
        {
            metadata["task_id"] = "\(task)"
        }
        logger.log(level: level, "request", metadata: metadata)
    }

    /// What changes something, what fails and who is turned away is told; reads, questions to models and a balancer's
    /// probes come by the thousand.
    private static func level(of call: Call, _ answer: Answer) -> Logger.Level {
        // Who asks for too much would fill the log as well.
        if answer.problem == .rateLimited || answer.problem == .overloaded { return .debug }
        let isFailure = answer.status >= 500 || answer.status == 401 || answer.status == 403
        let isRead = call.head.method == .get || call.head.method == .head || call.head.method == .options
        switch call.traits.log {
        case .writesAndFailures: return isFailure || !isRead ? .info : .debug
        case .failures: return isFailure ? .info : .debug
        case .nothing: return .debug
        }
    }
}

extension Call {
    /// All requests to open routes count as those of one user.
    var shareOwner: String { principal?.name ?? "" }
}

extension [UInt8] {
    fileprivate var pieces: [ArraySlice<UInt8>] {
        stride(from: 0, to: count, by: ReaderMemory.pieceBytes).map { self[$0...].prefix(ReaderMemory.pieceBytes) }
    }
}
