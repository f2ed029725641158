import AgentRuntime
import AnalysisKit
import COpenSSL
import CPlatform
import Egress
import Glibc

/// The versions that a client can still be made to speak, the oldest first.
enum TLSVersion: Int, Sendable, Comparable, CaseIterable {
    case tls10 = 0x0301
    case tls11 = 0x0302
    case tls12 = 0x0303
    case tls13 = 0x0304

    static func < (left: TLSVersion, right: TLSVersion) -> Bool { left.rawValue < right.rawValue }

    var text: String { "TLS 1.\(rawValue - 0x0301)" }
}

/// One handshake with a server: what it chose, and who it says that it is. Blocks: for tool threads.
struct TLSHandshake: Sendable {
    let version: TLSVersion
    /// As OpenSSL names it.
    let cipher: String
    /// The server's own first.
    let chain: [ServerCertificate]
    /// Why this machine does not trust the chain, in OpenSSL's words; empty if all is well.
    let distrust: [String]

    /// How `distrust` says that a certificate has expired.
    static let expiry = words(X509_V_ERR_CERT_HAS_EXPIRED)

    /// What the client pretends to speak.
    struct Offer: Sendable {
        var versions: ClosedRange<TLSVersion> = .tls12 ... .tls13
        /// For the versions below 1.3, in OpenSSL's notation; nil for its defaults.
        var ciphers: String?
    }

    /// - Returns: nil where the server answers, and refuses the offer.
    /// - Throws: `unreachable` where there is no connection, or no TLS behind it.
    static func attempt(
        _ offer: Offer, with destination: CheckedDestination, within limit: Duration
    ) throws(AgentError) -> TLSHandshake? {
        let descriptor: Int32
        do throws(EgressError) {
            descriptor = try destination.connect(within: limit)
        } catch {
            throw AgentError(error, at: destination.description)
        }
        defer { close(descriptor) }
        amas_socket_set_patience(descriptor, Int32(clamping: max(1, limit.components.seconds)))
        guard let context = SSL_CTX_new(TLS_client_method()) else {
            throw .unreachable(destination.description, reason: "cannot create an OpenSSL client")
        }
        defer { SSL_CTX_free(context) }
        prepare(context, offer)
        guard let connection = SSL_new(context) else {
            throw .unreachable(destination.description, reason: "cannot create an OpenSSL connection")
        }
        defer { SSL_free(connection) }
        SSL_set_fd(connection, descriptor)
        expect(destination.host, on: connection)
        defer { ERR_clear_error() }
        guard SSL_connect(connection) == 1 else {
            // A server that refuses says so in TLS, or hangs up; one that speaks something else does neither.
            let code = ERR_peek_error()
            let reason = code == 0 ? "" : String(cString: ERR_reason_error_string(code))
            if reason.contains("wrong version number") || reason.contains("packet length")
                || reason.contains("http request")
            {
                throw .unreachable(destination.description, reason: "the server does not speak TLS")
            }
            return nil
        }
        return TLSHandshake(connection, with: destination.host)
    }

    private static func prepare(_ context: OpaquePointer, _ offer: Offer) {
        SSL_CTX_ctrl(context, SSL_CTRL_SET_MIN_PROTO_VERSION, offer.versions.lowerBound.rawValue, nil)
        SSL_CTX_ctrl(context, SSL_CTRL_SET_MAX_PROTO_VERSION, offer.versions.upperBound.rawValue, nil)
        // Judged afterwards, so that a bad certificate is a finding and not a failure.
        SSL_CTX_set_verify(context, SSL_VERIFY_NONE, nil)
        SSL_CTX_set_default_verify_paths(context)
        // The default level hides what the server would do for others.
        SSL_CTX_set_cipher_list(context, (offer.ciphers ?? "ALL") + ":@SECLEVEL=0")
    }

    private static func expect(_ host: Host, on connection: OpaquePointer) {
        switch host {
        case .name(let name):
            SSL_set1_host(connection, name)
            var bytes = Array(name.utf8CString)
            SSL_ctrl(connection, SSL_CTRL_SET_TLSEXT_HOSTNAME, Int(TLSEXT_NAMETYPE_host_name), &bytes)
        case .address(let address):
            X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(connection), address.description)
        }
    }

    private init(_ connection: OpaquePointer, with host: Host) {
        version = TLSVersion(rawValue: Int(SSL_version(connection))) ?? .tls12
        cipher = SSL_get_current_cipher(connection).map { String(cString: SSL_CIPHER_get_name($0)) } ?? ""
        let stack = SSL_get_peer_cert_chain(connection)
        chain = (0..<max(0, OPENSSL_sk_num(stack))).compactMap { place in
            OPENSSL_sk_value(stack, place).map { ServerCertificate(OpaquePointer($0)) }
        }
        let result = Int32(SSL_get_verify_result(connection))
        var distrust = result == X509_V_OK ? [] : [Self.words(result)]
        // The check ends at the first fault, and one certificate may have several.
        if let own = OPENSSL_sk_value(stack, 0).map({ OpaquePointer($0) }) {
            let hasExpired = X509_cmp_current_time(X509_get0_notAfter(own)) < 0
            if hasExpired, !distrust.contains(Self.expiry) { distrust.append(Self.expiry) }
            let mismatch: String? =
                switch host {
                case .name(let name):
                    X509_check_host(own, name, 0, 0, nil) == 1 ? nil : Self.words(X509_V_ERR_HOSTNAME_MISMATCH)
                case .address(let address):
                    X509_check_ip_asc(own, address.description, 0) == 1
                        ? nil : Self.words(X509_V_ERR_IP_ADDRESS_MISMATCH)
                }
            if let mismatch, !distrust.contains(mismatch) { distrust.append(mismatch) }
        }
        self.distrust = distrust
    }

    private static func words(_ fault: Int32) -> String {
        String(cString: X509_verify_cert_error_string(CLong(fault)))
    }
}

extension CheckedDestination {
    /// Host and port, as in a URL.
    var description: String { "\(host):\(port)" }
}
