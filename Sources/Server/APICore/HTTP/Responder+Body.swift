import HTTPTypes
import HummingbirdCore
import NIOCore
import Orchestration
import Telemetry
import TextEncoding

/// Reads a request's body within the limits on its size and on the node's memory.
extension Responder {
    func readBody(
        _ route: Route, _ request: Request, _ call: inout Call, _ writer: borrowing ResponseWriter,
        _ channel: any Channel, _ memory: RequestMemory?, heldBytes: inout Int
    ) async throws {
        if case .stream = route.body {
            (call.stream, call.requestClass) = (StreamedBody(request.body, on: channel), .waiting)
            return try await invite(bodyOf: call, writer)
        }
        guard case .json(_, let isOptional) = route.body else { return }
        var length = call.header(.contentLength).flatMap { Int($0) }
        let limit = route.traits.bodyBytes ?? limits.bodyBytes
        if length ?? .max > limit, let filter = try route.traits.bodyFilter?(call) {
            call.bodyFilter = filter
            length = nil
            channel.triggerUserOutboundEvent(StreamedBody.Event.began, promise: nil)
        }
        guard length ?? 0 <= limit else { throw bodyTooLarge(limit, route) }
        try await reserve(length ?? 0, in: memory)
        try await invite(bodyOf: call, writer)
        var body: [UInt8] = []
        body.reserveCapacity(length ?? 0)
        var isReserved: Bool = length != nil
        for try await var buffer in request.body {
            if let filter = call.bodyFilter {
                buffer = ByteBuffer(bytes: try await filter.filter(Array(buffer: buffer)))
            }
            guard body.count + buffer.readableBytes <= limit else { throw bodyTooLarge(limit, route) }
            let size: Int = length ?? body.count + buffer.readableBytes
            if route.traits.isProxied || size > limits.uncountedBodyBytes && size <= RequestMemory.smallBytes {
                try hold(buffer.readableBytes, for: call.shareOwner, isProxied: route.traits.isProxied, in: &heldBytes)
            }
            if !isReserved, body.count > RequestMemory.smallBytes {
                try await reserve(limit, in: memory)
                isReserved = true
            }
            body.append(contentsOf: buffer.readableBytesView)
        }
        call.body = body
        if body.isEmpty && isOptional { return }
        var type = call.header(.contentType) ?? ""
        if type != "application/json" { type = type.lowercased().filter { $0 != " " && $0 != "\"" } }
        guard ["application/json", "application/json;charset=utf-8"].contains(type) else {
            throw Problem(.unsupportedMediaType, "Content-Type must be application/json, in UTF-8")
        }
        guard (call.header(.contentEncoding) ?? "identity").trimmed.lowercased() == "identity" else {
            throw Problem(.unsupportedMediaType, "Content-Encoding is not supported for request bodies")
        }
    }

    private func invite(bodyOf call: Call, _ writer: borrowing ResponseWriter) async throws {
        guard let expectation = call.header(.expect) else { return }
        guard expectation.lowercased() == "100-continue" else { throw Problem(.expectationFailed) }
        try await writer.writeInformationalHead(HTTPResponse(status: .continue))
    }

    private func reserve(_ bytes: Int, in memory: RequestMemory?) async throws(Problem) {
        guard await memory?.reserve(bytes) == false else { return }
        metrics.refusals.with("in_flight").increment()
        var problem = Problem(.overloaded, RequestMemory.refusal)
        problem.closesConnection = true
        throw problem
    }

    /// A body stays in memory until its response ends, which can take minutes.
    private func hold(_ count: Int, for user: String, isProxied: Bool, in heldBytes: inout Int) throws(Problem) {
        let limit: Int = isProxied ? limits.promptBytesInFlight : limits.valueBytesInFlight
        let fits: Bool = context.condition.withBodyBytes(isProxied: isProxied) {
            $0.take(count, for: user, limit: limit, reserve: limit / 4)
        }
        if fits {
            heldBytes += count
            return
        }
        metrics.refusals.with("in_flight").increment()
        let kind: String =
            isProxied
            ? "model requests (http.model_in_flight_megabytes)" : "request bodies (http.value_in_flight_megabytes)"
        var problem = Problem(.overloaded, "this node holds \(limit >> 20) MiB of \(kind)")
        problem.closesConnection = true
        throw problem
    }

    private func bodyTooLarge(_ limit: Int, _ route: Route) -> Problem {
        let remedy =
            route.traits.isProxied && limit == limits.promptBytes
            ? "raise http.model_body_megabytes" : "send files to POST /api/v1/uploads"
        var problem = Problem(.tooLarge, "the limit is \(limit) bytes; \(remedy)")
        problem.closesConnection = true
        return problem
    }
}
