import AnalysisKit
import CArchive
import Glibc
public import JSON

/// Unpacks a fetched archive. It is a tool so that it runs in a worker process; no agent has it.
///
/// Only directories and regular files are created, so no path can lead out through a link. `.git` is left out, because
/// git would obey its configuration.
public struct UnpackTool: Tool {
    public static let suffixes: [String] = [".zip", ".tar", ".tar.gz", ".tgz", ".tar.bz2", ".tar.xz", ".tar.zst"]
    private static let blockBytes: Int = 256 << 10

    public let name: ToolName = "unpack_archive"
    public let summary: String = "Unpacks an archive into an empty directory."
    public let inputSchema: JSONValue = ["type": "object", "required": ["archive", "directory", "bytes"]]

    public init() {}

    public static func arguments(archive: String, directory: String, maximumBytes: Int) -> JSONValue {
        ["archive": .string(archive), "directory": .string(directory), "bytes": .integer(Int64(maximumBytes))]
    }

    public func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        guard let archive = arguments["archive"]?.stringValue, let directory = arguments["directory"]?.stringValue,
            let bytes = arguments["bytes"]?.integerValue
        else { throw AgentError.invalidInput([FieldError(field: "archive", message: "is required")]) }
        let entries = context.limits.entries
        let outcome = try await context.threads.run(deadline: context.deadline) { interrupt throws(AgentError) in
            var unpacking = Unpacking(directory: directory, maximumBytes: Int(bytes), maximumEntries: entries)
            let result = Result { try unpacking.unpack(archive, interrupt) }
            return result.map { unpacking.omissions }
        }
        var evidence = Evidence.nothingToDo(name)
        (evidence.notes, evidence.uncheckedParts) = try outcome.get()
        return evidence
    }

    private struct Failure: Error, CustomStringConvertible {
        var description: String
    }

    private struct Unpacking {
        let directory: String
        let maximumBytes: Int
        let maximumEntries: Int
        private var (bytes, entries, links, unusable) = (0, 0, 0, 0)
        private var directories: Set<String> = []
        private var block = [UInt8](repeating: 0, count: UnpackTool.blockBytes)

        init(directory: String, maximumBytes: Int, maximumEntries: Int) {
            (self.directory, self.maximumBytes, self.maximumEntries) = (directory, maximumBytes, maximumEntries)
        }

        /// Agents follow no links anyway, so only the other entries make a result partial.
        var omissions: (notes: [String], unchecked: [String]) {
            let linked = Grouped.many(links, "link or special file", "links or special files")
            let unsafe = Grouped.many(unusable, "archive entry", "archive entries")
            return (
                links > 0 ? ["Not unpacked from the archive: \(linked)."] : [],
                unusable > 0 ? ["\(unsafe) with an unsafe or unusable path"] : []
            )
        }

        mutating func unpack(_ path: String, _ interrupt: Interrupt) throws {
            guard let archive = archive_read_new() else { throw Failure(description: "out of memory") }
            let names = amas_archive_names_begin()
            defer {
                archive_read_free(archive)
                amas_archive_names_end(names)
            }
            archive_read_support_filter_gzip(archive)
            archive_read_support_filter_bzip2(archive)
            archive_read_support_filter_xz(archive)
            archive_read_support_filter_zstd(archive)
            archive_read_support_format_tar(archive)
            archive_read_support_format_zip(archive)
            guard archive_read_open_filename(archive, path, UnpackTool.blockBytes) == ARCHIVE_OK else {
                throw failure(of: archive)
            }
            while true {
                try interrupt.check()
                var entry: OpaquePointer?
                let status = archive_read_next_header(archive, &entry)
                if status == ARCHIVE_EOF { return }
                guard status >= ARCHIVE_WARN, let entry else { throw failure(of: archive) }
                try countEntry()
                let output = try create(entry)
                defer { if let output { close(output) } }
                // A skipped entry is decompressed too, so it counts towards the limit.
                try copy(from: archive, to: output, interrupt)
            }
        }

        private mutating func countEntry() throws {
            entries += 1
            guard entries <= maximumEntries else {
                throw Failure(description: "it has more than \(Grouped.count(maximumEntries)) entries")
            }
        }

        /// Nil if the entry has no content to write.
        private mutating func create(_ entry: OpaquePointer) throws -> Int32? {
            let names: [UnsafePointer<CChar>?] = [archive_entry_pathname_utf8(entry), archive_entry_pathname(entry)]
            let name = names.compactMap(\.self).first.map { String(cString: $0) } ?? "/"
            // By bytes: a combining mark after a slash must not hide the slash.
            let parts = name.utf8.split { $0 == UInt8(ascii: "/") || $0 == UInt8(ascii: "\\") }
                .map { String(decoding: $0, as: UTF8.self) }.filter { $0 != "." }
            let type = archive_entry_filetype(entry) & S_IFMT
            if type == S_IFDIR || parts.contains(where: Self.isMetadata) { return nil }
            guard type == S_IFREG, archive_entry_hardlink(entry) == nil else {
                links += 1
                return nil
            }
            guard name.utf8.first != UInt8(ascii: "/"), !parts.isEmpty, !parts.contains("..") else {
                unusable += 1
                return nil
            }
            var path = directory
            for part in parts.dropLast() {
                path += "/" + part
                if !directories.contains(path), mkdir(path, 0o700) == 0 {
                    directories.insert(path)
                    try countEntry()
                }
            }
            let mode = 0o600 | archive_entry_perm(entry) & 0o100
            let output = open(path + "/" + parts[parts.count - 1], O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode)
            if output >= 0 { return output }
            guard errno != ENOSPC, errno != EDQUOT else { throw Self.diskFailure }
            unusable += 1
            return nil
        }

        /// Git's data, and the resource forks that macOS adds to archives.
        private static func isMetadata(_ part: String) -> Bool {
            part.lowercased() == ".git" || part == "__MACOSX" || part.hasPrefix("._")
        }

        private mutating func copy(from archive: OpaquePointer, to output: Int32?, _ interrupt: Interrupt) throws {
            while true {
                let count = archive_read_data(archive, &block, UnpackTool.blockBytes)
                guard count >= 0 else { throw failure(of: archive) }
                if count == 0 { return }
                bytes += count
                guard bytes <= maximumBytes else {
                    throw Failure(
                        description: "it unpacks to more than \(maximumBytes >> 20) MiB (inputs.unpacked_megabytes)")
                }
                try interrupt.check()
                if let output, write(output, block, count) != count { throw Self.diskFailure }
            }
        }

        private static var diskFailure: AgentError { .scratchUnusable(reason: "the disk is full or failing") }

        private func failure(of archive: OpaquePointer) -> Failure {
            let reason: UnsafePointer<CChar>? = archive_error_string(archive)
            return Failure(
                description: "the archive is invalid: \(reason.map { String(cString: $0) } ?? "no reason given")")
        }
    }
}
