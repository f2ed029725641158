import CArchive
import Glibc
import Node

extension LocalFiles {
    /// Writes a `.tar.gz` with all files in one directory of that name.
    func pack(as name: String, into path: String, progress: (_ files: Int) -> Void) throws(CommandFailure) {
        let (archive, names) = (archive_write_new(), amas_archive_names_begin())
        defer {
            archive_write_free(archive)
            amas_archive_names_end(names)
        }
        func check(_ isDone: Bool) throws(CommandFailure) {
            guard !isDone else { return }
            let reason: UnsafePointer<CChar>? = archive_error_string(archive)
            throw CommandFailure(
                code: .failed,
                message: "cannot pack \(root): \(reason.map { String(cString: $0) } ?? "a file has changed")")
        }
        try check(
            archive_write_add_filter_gzip(archive) == ARCHIVE_OK
                && archive_write_set_format_gnutar(archive) == ARCHIVE_OK
                && archive_write_set_options(archive, "gzip:compression-level=3") == ARCHIVE_OK
                && archive_write_open_filename(archive, path) == ARCHIVE_OK)
        for (number, file) in paths.enumerated() {
            let entry = archive_entry_new()
            defer { archive_entry_free(entry) }
            guard let (size, permissions) = attributes(of: file) else { return try check(false) }
            archive_entry_set_pathname(entry, "\(name)/\(file)")
            archive_entry_set_mode(entry, S_IFREG | permissions)
            archive_entry_set_size(entry, size)
            try check(archive_write_header(archive, entry) >= ARCHIVE_WARN)
            let input = InputParts("\(root)/\(file)")
            // libarchive drops what a growing file has beyond its size in the header.
            while let part = try input.next() {
                try check(part.withUnsafeBytes { archive_write_data(archive, $0.baseAddress, $0.count) } >= 0)
            }
            progress(number + 1)
        }
        try check(archive_write_close(archive) == ARCHIVE_OK)
    }
}
