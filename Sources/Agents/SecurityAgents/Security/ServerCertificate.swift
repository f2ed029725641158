import COpenSSL

/// What a server's certificate says, as far as a report needs it.
struct ServerCertificate: Sendable, Hashable {
    let subject: String
    let issuer: String
    /// Seconds since 1970.
    let validUntil: Int64
    /// `EC`, `RSA`, …, and its length.
    let keyType: String
    let keyBits: Int
    /// `sha256WithRSAEncryption`
    let signature: String

    /// - Parameter certificate: an `X509` of OpenSSL; only read.
    init(_ certificate: OpaquePointer) {
        subject = Self.name(X509_get_subject_name(certificate))
        issuer = Self.name(X509_get_issuer_name(certificate))
        validUntil = Self.seconds(X509_get0_notAfter(certificate))
        let key = X509_get0_pubkey(certificate)
        keyType = key.flatMap { EVP_PKEY_get0_type_name($0) }.map { String(cString: $0) } ?? "unknown"
        keyBits = key.map { Int(EVP_PKEY_get_bits($0)) } ?? 0
        signature = OBJ_nid2ln(X509_get_signature_nid(certificate)).map { String(cString: $0) } ?? "unknown"
    }

    /// The common name, or the whole name where there is none.
    private static func name(_ name: OpaquePointer?) -> String {
        var text = [CChar](repeating: 0, count: 256)
        if X509_NAME_get_text_by_NID(name, NID_commonName, &text, Int32(text.count)) < 0 {
            X509_NAME_oneline(name, &text, Int32(text.count))
        }
        return String(decoding: text.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
    }

    private static func seconds(_ time: UnsafePointer<ASN1_TIME>?) -> Int64 {
        guard let epoch = ASN1_TIME_set(nil, 0) else { return 0 }
        defer { ASN1_TIME_free(epoch) }
        var (days, seconds): (Int32, Int32) = (0, 0)
        ASN1_TIME_diff(&days, &seconds, epoch, time)
        return Int64(days) * 86_400 + Int64(seconds)
    }
}
