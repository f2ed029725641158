import COpenSSL

/// Owns an `EVP_PKEY`.
///
/// Unchecked: the key is never modified, and OpenSSL allows concurrent use of such a key (openssl-threads(7)).
final class OpenSSLKey: @unchecked Sendable {
    let pointer: OpaquePointer

    init(taking pointer: OpaquePointer) { self.pointer = pointer }

    deinit { EVP_PKEY_free(pointer) }
}
