import AnalysisKit
import CArchive
import Glibc

/// The entries of an archive, or the content of a gzip file, unpacked while they are read.
final class ArchiveStream: ByteStream {
    enum Container { case gzip, archive }

    struct Entry {
        var path: String
        var size: Int
        var isFile: Bool
    }

    /// What libarchive's callbacks work on.
    private final class Feed {
        static let blockBytes: Int = 64 * 1024
        let source: any ByteStream
        let block: UnsafeMutablePointer<UInt8> = .allocate(capacity: blockBytes)
        var failure: AgentError?

        init(_ source: any ByteStream) { self.source = source }

        deinit { block.deallocate() }

        func read() -> Int {
            do throws(AgentError) {
                return try source.read(into: block, count: Self.blockBytes)
            } catch {
                failure = error
                return -1
            }
        }

        func seek(_ offset: Int, from whence: Int32) -> Int {
            guard let stored = source as? StoredBytes else { return Int(ARCHIVE_FATAL) }
            let base = whence == SEEK_SET ? 0 : whence == SEEK_END ? stored.size : stored.position
            let (target, overflow) = base.addingReportingOverflow(offset)
            guard !overflow, target >= 0 else { return Int(ARCHIVE_FATAL) }
            stored.position = min(target, stored.size)
            return stored.position
        }
    }

    private let archive: OpaquePointer
    private let feed: Feed
    private let name: String

    init(_ source: any ByteStream, as container: Container, named name: String) throws(AgentError) {
        guard let archive = archive_read_new() else { throw .unreadable(path: name, reason: "not enough memory") }
        self.archive = archive
        self.name = name
        feed = Feed(source)
        archive_read_support_filter_gzip(archive)
        switch container {
        case .gzip:
            archive_read_support_format_raw(archive)
            archive_read_support_format_empty(archive)
        case .archive:
            archive_read_support_format_tar(archive)
            archive_read_support_format_zip(archive)
        }
        archive_read_set_callback_data(archive, Unmanaged.passUnretained(feed).toOpaque())
        archive_read_set_read_callback(archive) { _, data, block in
            let feed = Unmanaged<Feed>.fromOpaque(data!).takeUnretainedValue()
            block?.pointee = UnsafeRawPointer(feed.block)
            return feed.read()
        }
        if source is StoredBytes {
            archive_read_set_seek_callback(archive) { _, data, offset, whence in
                la_int64_t(Unmanaged<Feed>.fromOpaque(data!).takeUnretainedValue().seek(Int(offset), from: whence))
            }
        }
        guard archive_read_open1(archive) == ARCHIVE_OK else { throw failure }
    }

    deinit { archive_read_free(archive) }

    /// Moves to the next entry, whose content `read` then returns. Nil after the last one.
    func next() throws(AgentError) -> Entry? {
        let locale = amas_archive_names_begin()
        defer { amas_archive_names_end(locale) }
        var header: OpaquePointer?
        let status = archive_read_next_header(archive, &header)
        if status == ARCHIVE_EOF { return nil }
        guard status >= ARCHIVE_WARN, let header else { throw failure }
        let path: UnsafePointer<CChar>? = archive_entry_pathname_utf8(header) ?? archive_entry_pathname(header)
        return Entry(
            path: path.map { String(cString: $0) } ?? "", size: max(0, Int(archive_entry_size(header))),
            isFile: archive_entry_filetype(header) & S_IFMT == S_IFREG)
    }

    func read(into buffer: UnsafeMutablePointer<UInt8>, count: Int) throws(AgentError) -> Int {
        let received = archive_read_data(archive, buffer, count)
        guard received >= 0 else { throw failure }
        return received
    }

    private var failure: AgentError {
        let message: UnsafePointer<CChar>? = archive_error_string(archive)
        let reason = message.map { String(cString: $0) } ?? "the data is damaged"
        return feed.failure ?? .unreadable(path: name, reason: "cannot be unpacked: \(reason)")
    }
}
