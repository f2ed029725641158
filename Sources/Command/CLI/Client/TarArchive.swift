import CArchive
import Glibc
import Node

enum TarArchive {
    /// More than a header, its padding, and the archive's end take.
    private static let spareBytesPerFile = 16 << 10

    /// A `.tar.gz` of texts, which only their owner may read once they are unpacked.
    static func gzipped(_ files: [(name: String, text: String)]) throws(CommandFailure) -> [UInt8] {
        let capacity = files.reduce(spareBytesPerFile) { $0 + $1.text.utf8.count + spareBytesPerFile }
        var isWritten = false
        let bytes = [UInt8](unsafeUninitializedCapacity: capacity) { buffer, count in
            // libarchive keeps the pointer to the count until it is freed.
            withUnsafeMutablePointer(to: &count) { count in
                let archive = archive_write_new()
                defer { archive_write_free(archive) }
                isWritten =
                    archive_write_add_filter_gzip(archive) == ARCHIVE_OK
                    && archive_write_set_format_ustar(archive) == ARCHIVE_OK
                    && archive_write_open_memory(archive, buffer.baseAddress, capacity, count) == ARCHIVE_OK
                    && files.sorted { $0.name < $1.name }.allSatisfy { add($0.name, $0.text, to: archive) }
                    && archive_write_close(archive) == ARCHIVE_OK
            }
        }
        guard isWritten else { throw CommandFailure(code: .failed, message: "cannot create the archive") }
        return bytes
    }

    private static func add(_ name: String, _ text: String, to archive: OpaquePointer?) -> Bool {
        let (entry, bytes) = (archive_entry_new(), Array(text.utf8))
        defer { archive_entry_free(entry) }
        archive_entry_set_pathname(entry, name)
        archive_entry_set_mode(entry, S_IFREG | 0o600)
        archive_entry_set_size(entry, Int64(bytes.count))
        archive_entry_set_mtime(entry, time(nil), 0)
        return archive_write_header(archive, entry) == ARCHIVE_OK
            && archive_write_data(archive, bytes, bytes.count) == bytes.count
    }
}
