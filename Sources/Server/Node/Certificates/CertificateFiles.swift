import Glibc

/// The files of certificates and their keys.
enum CertificateFiles {
    private static let keyMode: mode_t = 0o600
    private static let certificateMode: mode_t = 0o644

    static func makeDirectory(_ path: String) throws(CertificateError) {
        try attempt { () throws(FileError) in try DurableFile.makeDirectory(path) }
    }

    static func read(_ path: String) throws(CertificateError) -> [UInt8] {
        try attempt { () throws(FileError) in try DurableFile.read(path) }
    }

    static func write(certificate: [UInt8], to path: String, force: Bool) throws(CertificateError) {
        try attempt { () throws(FileError) in
            try DurableFile.write(certificate, to: path, mode: certificateMode, force: force)
        }
    }

    /// Writes the key first: a certificate without its key is of no use, the reverse does no harm.
    static func writePair(
        key: [UInt8], to keyPath: String, certificate: [UInt8], to certificatePath: String, force: Bool
    ) throws(CertificateError) {
        for path in [keyPath, certificatePath] where !force {
            // Before the first of the two is written; `DurableFile.write` checks again without a gap.
            if access(path, F_OK) == 0 { throw .file(.exists(path)) }
        }
        try attempt { () throws(FileError) in
            try DurableFile.write(key, to: keyPath, mode: keyMode, force: force)
        }
        try write(certificate: certificate, to: certificatePath, force: force)
    }

    private static func attempt<Value>(_ body: () throws(FileError) -> Value) throws(CertificateError) -> Value {
        do throws(FileError) {
            return try body()
        } catch {
            throw .file(error)
        }
    }
}
