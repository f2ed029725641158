/// What keeps a certificate from being made or read. Each message says what to do about it.
public enum CertificateError: Error, Equatable, CustomStringConvertible {
    case file(FileError)
    case invalidName(String, String)
    case invalidLifetime(days: Int)
    case keyMismatch(certificate: String)
    case notAnAuthority(String)
    /// Seconds since 1970.
    case outlivesAuthority(authorityEnds: Int)
    /// OpenSSL refused, with its own words.
    case library(String)

    public var description: String {
        switch self {
        case .file(.exists(let path)):
            "\(FileError.exists(path)); --force replaces it"
        case .file(let error):
            error.description
        case .invalidName(let name, let reason):
            "'\(name)' cannot be used: \(reason)"
        case .invalidLifetime(let days):
            """
            invalid certificate lifetime of \(days) days; the valid range \
            is \(CertificateAuthority.Settings.lifetimeDays)
            """
        case .keyMismatch(let certificate):
            "the private key does not match \(certificate)"
        case .notAnAuthority(let path):
            "\(path) is not the certificate authority of an AMAS cluster"
        case .outlivesAuthority(let ends):
            "the certificate would outlive its CA, which expires at \(UTCTime.text(ends)); create a new CA first"
        case .library(let reason):
            "OpenSSL: \(reason)"
        }
    }
}
