import NIOSSL
import Synchronization

/// What the listeners prove themselves with. A connection goes on with what it began with; the next one takes what is
/// in use then.
final class ServerCertificate: Sendable {
    /// Why files cannot be used.
    struct Unusable: Error, CustomStringConvertible {
        var description: String
    }

    private struct Loaded: Sendable {
        var context: NIOSSLContext
        var endsAt: Int64
    }

    private let loaded = Mutex<Loaded?>(nil)

    /// - Precondition: files have been loaded.
    var context: NIOSSLContext {
        guard let current = loaded.withLock({ $0 }) else {
            preconditionFailure("a server loads its certificate before it listens")
        }
        return current.context
    }

    /// When the certificate ends, in seconds since 1970.
    var endsAt: Int64? { loaded.withLock { $0?.endsAt } }

    /// Reads the files and uses them from now on; blocks. After an error the former ones stay in use.
    /// - Parameter now: seconds since 1970.
    func load(_ files: TLSFiles, now: Int64) throws(Unusable) {
        let fresh: Loaded
        do {
            fresh = try Self.read(files)
        } catch {
            throw Unusable(description: "cannot use \(files.certificate) with \(files.privateKey): \(error)")
        }
        // At the start there is none that would do better, and the node has other duties.
        guard fresh.endsAt > now || endsAt == nil else {
            throw Unusable(description: "\(files.certificate) has expired")
        }
        loaded.withLock { $0 = fresh }
    }

    private static func read(_ files: TLSFiles) throws -> Loaded {
        let chain = try NIOSSLCertificate.fromPEMFile(files.certificate)
        guard let leaf = chain.first else { throw Unusable(description: "the file contains no certificate") }
        var configuration = TLSConfiguration.makeServerConfiguration(
            certificateChain: chain.map { .certificate($0) },
            privateKey: .privateKey(try NIOSSLPrivateKey(file: files.privateKey, format: .pem)))
        configuration.minimumTLSVersion = .tlsv12
        // Of TLS 1.2: forward secrecy and authenticated encryption only, as HTTP/2 wants it (RFC 9113 §9.2.2).
        configuration.cipherSuites = "ECDHE+AESGCM:ECDHE+CHACHA20"
        configuration.applicationProtocols = ["h2", "http/1.1"]
        return Loaded(context: try NIOSSLContext(configuration: configuration), endsAt: Int64(leaf.notValidAfter))
    }
}
