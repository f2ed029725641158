import AnalysisKit
import Glibc

/// Reads `/proc` and `/sys`, whose files can disappear at any time. Blocks.
enum KernelFile {
    private static let chunkBytes = 64 << 10

    /// Empty if the file cannot be read.
    static func lines(_ path: String) -> [String] {
        let file = OwnedDescriptor(open(path, O_RDONLY | O_CLOEXEC))
        var bytes: [UInt8] = []
        while let chunk = file.read(limit: chunkBytes), !chunk.isEmpty { bytes += chunk }
        return bytes.split(separator: Ascii.newline).map { String(decoding: $0, as: UTF8.self) }
    }

    static func entries(of directory: String) -> [String] {
        let listing = FolderListing(of: OwnedDescriptor(open(directory, SourceDirectory.directoryFlags)), limit: .max)
        return listing?.entries.map(\.shown) ?? []
    }

    /// Where a symbolic link points.
    static func target(of link: String) -> String? {
        var buffer = [CChar](repeating: 0, count: Int(PATH_MAX))
        let length = readlink(link, &buffer, buffer.count)
        return length > 0 ? String(decoding: buffer[..<length].map { UInt8(bitPattern: $0) }, as: UTF8.self) : nil
    }
}
