import Glibc
import NIOCore
import NIOPosix
import NIOSSL

/// An authenticated connection.
struct BoltConnection: Sendable {
    private let channel: any Channel
    private let handler: NIOLoopBound<ExchangeHandler>
    private let configuration: BoltConfiguration

    init(
        to address: String, _ configuration: BoltConfiguration, tls: NIOSSLContext?, connectingUntil: NIODeadline,
        until deadline: NIODeadline
    ) async throws(BoltError) {
        let isAddress = (try? SocketAddress(ipAddress: configuration.host, port: 0)) != nil
        let name = isAddress ? nil : configuration.host
        self.configuration = configuration
        do {
            let loop = MultiThreadedEventLoopGroup.singleton.next()
            let handler = try await loop.submit {
                NIOLoopBound(ExchangeHandler(limits: configuration.limits), eventLoop: loop)
            }.get()
            self.handler = handler
            channel = try await ClientBootstrap(group: loop)
                .connectTimeout(connectingUntil - .now())
                .channelOption(.socketOption(.so_keepalive), value: 1)
                .channelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture {
                        let pipeline = channel.pipeline.syncOperations
                        if let tls { try pipeline.addHandler(NIOSSLClientHandler(context: tls, serverHostname: name)) }
                        try pipeline.addHandler(handler.value)
                    }
                }
                .connect(to: SocketAddress(ipAddress: address, port: configuration.port)).get()
        } catch {
            throw BoltError(error)
        }
        do {
            let version = try await handshake(until: deadline)
            if tls != nil, let name {
                let certificate = try await channel.nioSSL_peerCertificate().get()
                guard certificate?.isIssued(to: name) == true else { throw BoltError.wrongCertificateName }
            }
            _ = try await exchange(BoltRequest.logIn(configuration, version: version), until: deadline)
        } catch {
            close()
            throw BoltError(error)
        }
    }

    var isOpen: Bool { channel.isActive }

    func close() { channel.close(promise: nil) }

    /// Sends the requests together, and returns the records of each.
    func exchange(_ requests: [BoltRequest], until deadline: NIODeadline) async throws(BoltError) -> [[BoltRecord]] {
        var bytes = ByteBuffer()
        for request in requests { request.write(to: &bytes) }
        do {
            return try await send(bytes, until: deadline) { .results(requests: requests.count, $0) }
        } catch {
            guard case .server(let code, var message) = error else { throw error }
            if !configuration.password.isEmpty { message.replace(configuration.password, with: "***") }
            let limit = configuration.limits.errorCharacters
            throw .server(code: String(code.prefix(limit)), message: String(message.prefix(limit)))
        }
    }

    private func handshake(until deadline: NIODeadline) async throws(BoltError) -> BoltVersion {
        let offered = configuration.versions.prefix(4)
        var bytes = ByteBuffer(integer: UInt32(0x6060_B017))
        for version in offered {
            bytes.writeBytes([0, version.minor - version.lowest.minor, version.minor, version.major])
        }
        bytes.writeRepeatingByte(0, count: 4 * (4 - offered.count))
        return try await send(bytes, until: deadline) { .version(offered: Array(offered), $0) }
    }

    private func send<Value: Sendable>(
        _ bytes: ByteBuffer, until deadline: NIODeadline,
        expecting: (EventLoopPromise<Value>) -> ExchangeHandler.Expectation
    ) async throws(BoltError) -> Value {
        let promise = channel.eventLoop.makePromise(of: Value.self)
        let expectation = expecting(promise)
        channel.eventLoop.execute { handler.value.send(bytes, on: channel, expecting: expectation, until: deadline) }
        do {
            return try await withTaskCancellationHandler {
                try await promise.futureResult.get()
            } onCancel: {
                channel.eventLoop.execute { handler.value.fail(.timeout, channel) }
            }
        } catch {
            throw BoltError(error)
        }
    }
}

extension NIOSSLCertificate {
    /// NIOSSL also accepts a certificate for the address that a name resolved to, which would trust DNS.
    fileprivate func isIssued(to host: String) -> Bool {
        let host = host.lowercased()
        let wildcard = "*" + host.drop { $0 != "." }
        return _subjectAlternativeNames().contains { name in
            name.nameType == .dnsName
                && [host, wildcard].contains(String(decoding: name.contents, as: UTF8.self).lowercased())
        }
    }
}

extension IOError {
    var systemMessage: String { String(cString: strerror(errnoCode)) }
}
