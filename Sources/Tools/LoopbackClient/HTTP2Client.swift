import HTTPTypes
import NIOCore
import NIOHTTP2
import NIOHTTPTypes
import NIOHTTPTypesHTTP2
import NIOPosix
public import NIOSSL
import Synchronization

/// One HTTP/2 connection in the hands of a test: any number of requests at once.
public final class HTTP2Client: Sendable {
    private typealias Stream = NIOAsyncChannel<HTTPResponsePart, HTTPRequestPart>

    private let channel: any Channel
    private let streams: NIOHTTP2Handler.AsyncStreamMultiplexer<Void>
    private let isOutOfTime = Atomic<Bool>(false)

    private init(_ channel: any Channel, _ streams: NIOHTTP2Handler.AsyncStreamMultiplexer<Void>) {
        self.channel = channel
        self.streams = streams
    }

    /// - Parameters:
    ///   - tls: must offer `h2`.
    ///   - seconds: how long the connection may last, so that a test can fail but not hang.
    public static func open(port: Int, tls: NIOSSLContext, lasting seconds: Int64 = 180) async throws -> HTTP2Client {
        let (channel, streams) = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .connect(host: "127.0.0.1", port: port) { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    try pipeline.addHandler(NIOSSLClientHandler(context: tls, serverHostname: "localhost"))
                    // A server opens no streams.
                    let streams: NIOHTTP2Handler.AsyncStreamMultiplexer<Void> =
                        try pipeline.configureAsyncHTTP2Pipeline(mode: .client) { stream in
                            stream.eventLoop.makeSucceededFuture(())
                        }
                    return (channel, streams)
                }
            }
        let client = HTTP2Client(channel, streams)
        channel.eventLoop.scheduleTask(in: .seconds(seconds)) {
            client.isOutOfTime.store(true, ordering: .relaxed)
            channel.close(promise: nil)
        }
        return client
    }

    /// One request and its reply on a stream of its own.
    /// - Parameters:
    ///   - key: the API key; nil sends none.
    ///   - isComplete: whether the end of the request is sent.
    public func request(
        _ method: String, _ path: String, _ headers: [(String, String)] = [], body: String? = nil, key: String?,
        isComplete: Bool = true
    ) async throws -> HTTPReply {
        let head = Self.head(method, path, headers, hasBody: body != nil, key: key)
        return try await open().executeThenClose { inbound, outbound in
            try await outbound.write(.head(head))
            if let body { try await outbound.write(.body(ByteBuffer(string: body))) }
            if isComplete { try await outbound.write(.end(nil)) }
            return try await Self.reply(inbound)
        }
    }

    /// Sends a request and takes it back at once.
    public func abandon(_ path: String, key: String?) async throws {
        try await open().executeThenClose { _, outbound in
            try await outbound.write(.head(Self.head("GET", path, [], hasBody: false, key: key)))
        }
    }

    /// Waits for the end of the connection; false if it went on for too long.
    public func isEndedByServer() async throws -> Bool {
        try await channel.closeFuture.get()
        return !isOutOfTime.load(ordering: .relaxed)
    }

    public func close() { channel.close(promise: nil) }

    private func open() async throws -> Stream {
        try await streams.openStream { stream in
            stream.eventLoop.makeCompletedFuture {
                try stream.pipeline.syncOperations.addHandler(HTTP2FramePayloadToHTTPClientCodec())
                return try Stream(wrappingChannelSynchronously: stream)
            }
        }
    }

    private static func head(
        _ method: String, _ path: String, _ headers: [(String, String)], hasBody: Bool, key: String?
    ) -> HTTPRequest {
        var fields = HTTPFields()
        if let key { fields[.authorization] = "Bearer \(key)" }
        if hasBody { fields[.contentType] = "application/json" }
        for (name, value) in headers {
            guard let name = HTTPField.Name(name) else { continue }
            fields.append(HTTPField(name: name, value: value))
        }
        return HTTPRequest(
            method: HTTPRequest.Method(method) ?? .get, scheme: "https", authority: "localhost", path: path,
            headerFields: fields)
    }

    private static func reply(_ inbound: NIOAsyncChannelInboundStream<HTTPResponsePart>) async throws -> HTTPReply {
        var reply: HTTPReply?
        for try await part in inbound {
            switch part {
            case .head(let head):
                let headers = head.headerFields.map { ($0.name.canonicalName, $0.value) }
                reply = HTTPReply(
                    status: head.status.code, headers: Dictionary(headers) { "\($0), \($1)" }, body: [])
            case .body(let bytes): reply?.body += Array(bytes.readableBytesView)
            case .end:
                if let reply { return reply }
            }
        }
        throw ConnectionEnded()
    }
}
