import FoundationEssentials
import TextEncoding

/// A generated secret in a file that only its owner can read.
enum SecretFile {
    static func readOrCreate(_ path: String, prefix: String = "", randomBytes: Int = 24) throws(FileError) -> String {
        if !FileManager.default.fileExists(atPath: path) {
            let secret = prefix + Hexadecimal.text((0..<randomBytes).map { _ in UInt8.random(in: .min ... .max) })
            try DurableFile.write(Array("\(secret)\n".utf8), to: path, mode: 0o600, force: false)
        }
        return String(decoding: try DurableFile.read(path), as: UTF8.self).trimmed
    }
}
