import Foundation
import Logging
import LoopbackServer
import NIOCore
import NIOPosix
import Redis
import TestSupport

/// Settings under which a busy machine causes no timeout.
func patientSettings(_ change: (inout RedisClient.Settings) -> Void = { _ in }) -> RedisClient.Settings {
    var settings = RedisClient.Settings()
    settings.timeout = .seconds(30)
    settings.connectTimeout = .seconds(30)
    settings.backoff = .milliseconds(20)...Duration.milliseconds(200)
    change(&settings)
    return settings
}

/// Runs a client for the duration of `body`, which starts after the first connection attempt.
func withClient(
    _ url: String, _ settings: RedisClient.Settings = patientSettings(), resolve: RedisClient.Resolver? = nil,
    log: Journal<String> = Journal(), _ body: (RedisClient) async throws -> Void
) async throws {
    let logger = Logger(label: "test") { _ in JournalHandler(journal: log) }
    let client = try RedisClient(RedisEndpoint(url: url), settings: settings, resolve: resolve, logger: logger)
    try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { await client.run() }
        defer { group.cancelAll() }
        _ = await eventually { !log.events.isEmpty }
        try await body(client)
    }
}

extension RedisClient {
    @discardableResult
    func store(_ key: String, _ value: [UInt8], lifetime: Duration = .seconds(600)) async -> RedisError? {
        await withCheckedContinuation { done in set(key, to: value, lifetime: lifetime) { done.resume(returning: $0) } }
    }
}

private struct JournalHandler: LogHandler {
    let journal: Journal<String>
    var metadata: Logger.Metadata = [:]
    var logLevel: Logger.Level = .trace

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) { journal.add("\(event.message) \(event.metadata ?? [:])") }
}

/// Creates a self-signed certificate for one subject alternative name, such as `DNS:localhost`.
func certificate(for name: String, in directory: TemporaryFolder) throws -> (certificate: String, key: String) {
    let base = "\(directory.path)/\(UUID().uuidString)"
    let process = Process()
    process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
    process.arguments = [
        "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2",
        "-subj", "/O=test", "-addext", "subjectAltName=\(name)", "-keyout", "\(base).key", "-out", "\(base).pem",
    ]
    process.standardError = FileHandle.nullDevice
    try process.start()
    process.sleepUntilExit()
    return ("\(base).pem", "\(base).key")
}

/// Runs a server that replies to PING and the probes as Redis does, and to everything else with `reply`.
func withMockServer(replying reply: String, _ body: (_ address: String) async throws -> Void) async throws {
    let channel = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
        .childChannelInitializer { $0.pipeline.addHandler(MockHandler(reply: reply)) }
        .bind(host: "127.0.0.1", port: 0).get()
    defer { channel.close(promise: nil) }
    try await body("127.0.0.1:\(channel.localAddress?.port ?? 0)")
}

private final class MockHandler: ChannelInboundHandler, Sendable {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer
    let reply: String

    init(reply: String) { self.reply = reply }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let command = String(buffer: Self.unwrapInboundIn(data))
        let isPing = command.contains("PING")
        let reply = command.contains("amas:probe:") ? "$-1\r\n" : self.reply
        context.writeAndFlush(Self.wrapOutboundOut(ByteBuffer(string: isPing ? "+PONG\r\n" : reply)), promise: nil)
    }
}
