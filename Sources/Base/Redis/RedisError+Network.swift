import Glibc
import NIOCore
import NIOPosix
import NIOSSL

extension RedisError {
    /// Describes a network error for an operator. SwiftNIO's own descriptions are dumps of Swift values.
    init(network error: any Error) {
        switch error {
        case let error as RedisError:
            self = error
        case let error as IOError:
            self = .connection(String(cString: strerror(error.errnoCode)))
        case let error as NIOConnectionError:
            self =
                error.connectionErrors.last.map { RedisError(network: $0.error) }
                ?? .connection("cannot resolve the host name")
        case ChannelError.connectTimeout:
            self = .connection("the connection attempt timed out")
        case let error as NIOSSLExtraError where error == .failedToValidateHostname:
            self = .wrongHost
        case _ where "\(error)".contains("CERTIFICATE_REQUIRED"):
            self = .connection("the server requires a client certificate; set its tls-auth-clients to no or optional")
        case NIOSSLError.handshakeFailed(let cause):
            self = .connection(
                "\(cause)".contains("CERTIFICATE_VERIFY_FAILED")
                    ? "the server's certificate is expired or not signed by a trusted CA" : "the TLS handshake failed")
        case is BoringSSLError, is NIOSSLExtraError:
            self = .connection("the TLS session failed")
        default:
            self = .closed
        }
    }

    static let wrongHost = RedisError.connection("the server's certificate is not valid for this host")
    static let closed = RedisError.connection("the connection was closed")
}
