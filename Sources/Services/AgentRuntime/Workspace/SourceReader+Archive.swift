import AnalysisKit
import CArchive
import Glibc

/// Archives are read into memory, entry by entry, as the folders that they hold. Nothing is written to a disk, so that neither their
/// paths nor their links lead anywhere.
extension SourceReader {
    private static let blockBytes = 64 * 1024

    /// By the end of its name.
    public static func isArchive(_ path: String) -> Bool {
        let name = path.lowercased()
        return [".zip", ".tar", ".tar.gz", ".tgz"].contains { name.hasSuffix($0) }
    }

    /// - Throws: `unreadable` for what is no archive or too large; `cancelled`, `deadlineExceeded`.
    mutating func readArchive(_ file: borrowing OwnedDescriptor, path: String, size: Int) throws(AgentError) {
        guard size <= limits.archiveBytes else {
            throw .unreadable(path: path, reason: "is longer than \(Grouped.count(limits.archiveBytes)) bytes")
        }
        guard let archive = archive_read_new() else {
            throw .unreadable(path: path, reason: "not enough memory to open the archive")
        }
        let names = amas_archive_names_begin()
        defer {
            archive_read_free(archive)
            amas_archive_names_end(names)
        }
        archive_read_support_filter_gzip(archive)
        archive_read_support_format_tar(archive)
        archive_read_support_format_zip(archive)
        guard archive_read_open_fd(archive, file.number, Self.blockBytes) == ARCHIVE_OK else {
            throw .unreadable(path: path, reason: Self.fault(of: archive))
        }
        totalBytes = min(totalBytes, limits.archiveTextBytes)
        // What is skipped has to be unpacked, too.
        var room = max(totalBytes, size * limits.archiveRatio)
        var passedFolders: Set<String> = []
        while skipped.unreadRest == nil {
            try interrupt.check()
            var next: OpaquePointer?
            let status = archive_read_next_header(archive, &next)
            if status == ARCHIVE_EOF { break }
            guard status >= ARCHIVE_WARN, let entry = next else {
                let fault = Self.fault(of: archive)
                guard !files.isEmpty else { throw .unreadable(path: path, reason: fault) }
                skipped.unreadRest = fault
                break
            }
            entriesSeen += 1
            room -= Self.size(of: entry)
            if room < 0 {
                skipped.unreadRest = "it unpacks to more than \(limits.archiveRatio) times its size"
            } else if entriesSeen > limits.entries {
                skipped.unreadRest = "it has more than \(Grouped.count(limits.entries)) entries"
            } else {
                readEntry(entry, of: archive, passing: &passedFolders)
            }
        }
        files.sort { $0.path.utf8.lexicographicallyPrecedes($1.path.utf8) }
    }

    /// - Parameter passed: the folders whose files are not read, each counted once.
    private mutating func readEntry(
        _ entry: OpaquePointer, of archive: OpaquePointer, passing passed: inout Set<String>
    ) {
        guard let path = Self.path(of: entry) else { return skipped.add(.unreadable, "(entry without a name)") }
        switch archive_entry_filetype(entry) & S_IFMT {
        case S_IFREG: break
        case S_IFDIR: return
        case S_IFLNK: return skipped.add(.symbolicLink, path)
        default: return skipped.add(.specialFile, path)
        }
        let parts = path.split(separator: "/").filter { $0 != "." }.map(String.init)
        guard !parts.isEmpty, !path.hasPrefix("/"), !parts.contains("..") else {
            return skipped.add(.outsideArchive, path)
        }
        if let ignored = parts.dropLast().firstIndex(where: Self.ignores) {
            let folder = parts[...ignored].joined(separator: "/")
            if passed.insert(folder).inserted { skipped.add(.dependencyDirectory, folder) }
            return
        }
        guard parts.count - 1 <= limits.depth else {
            let folder = parts.dropLast().joined(separator: "/")
            if passed.insert(folder).inserted { skipped.add(.tooDeep, folder) }
            return
        }
        let name = parts.joined(separator: "/")
        let size = archive_entry_size_is_set(entry) != 0 ? Self.size(of: entry) : limits.fileBytes
        guard let text = text(at: name, size: size, read: { Self.data(of: archive, limit: $0) }) else { return }
        keep(text, at: name) { text }
    }

    private static func size(of entry: OpaquePointer) -> Int { max(0, Int(archive_entry_size(entry))) }

    /// In UTF-8, or as it was written where it is none.
    private static func path(of entry: OpaquePointer) -> String? {
        let names: [UnsafePointer<CChar>?] = [archive_entry_pathname_utf8(entry), archive_entry_pathname(entry)]
        return names.compactMap(\.self).first.map { String(cString: $0) }
    }

    /// Reads up to `limit` bytes of the current entry; nil if it is damaged or encrypted.
    private static func data(of archive: OpaquePointer, limit: Int) -> [UInt8]? {
        var failed = false
        let bytes = [UInt8](unsafeUninitializedCapacity: limit) { buffer, count in
            while count < limit {
                let received = archive_read_data(archive, buffer.baseAddress! + count, limit - count)
                if received < 0 { failed = true }
                if received <= 0 { break }
                count += received
            }
        }
        return failed ? nil : bytes
    }

    private static func fault(of archive: OpaquePointer) -> String {
        let words: UnsafePointer<CChar>? = archive_error_string(archive)
        return words.map { String(cString: $0) } ?? "no reason given"
    }
}
