public import AnalysisKit

/// A data or log file that is read as a stream: a workspace file, an archive entry, or text from the task.
public struct InputFile {
    /// As a report names it.
    public let path: String
    /// The stored size in bytes, before a gzip file is unpacked.
    public let size: Int
    let limit: Int
    let interrupt: Interrupt
    /// Returns the stored bytes from their beginning, each time it is called.
    let open: () throws(AgentError) -> any ByteStream

    /// The content as text: gzip is unpacked, UTF-16 is converted to UTF-8 and a byte order mark is dropped.
    public func text() throws(AgentError) -> ByteWindow {
        var window = self.window(try open())
        if try window.peek(2) == [0x1F, 0x8B] {
            let unpacked = try ArchiveStream(window, as: .gzip, named: path)
            window = self.window(try unpacked.next() == nil ? StoredBytes([]) : unpacked)
        }
        if let converted = UTF16Stream(window, head: try window.peek(256)) { window = self.window(converted) }
        if try window.peek(3) == [0xEF, 0xBB, 0xBF] { window.consume(3) }
        return window
    }

    /// One entry of this zip file; nil if there is none with that path.
    public func zipEntry(_ name: String) throws(AgentError) -> ByteWindow? {
        let archive = try ArchiveStream(try open(), as: .archive, named: path)
        while let entry = try archive.next() {
            try interrupt.check()
            if entry.path.lowercased() == name.lowercased() { return window(archive) }
        }
        return nil
    }

    private func window(_ stream: any ByteStream) -> ByteWindow {
        ByteWindow(stream, named: path, limit: limit, interrupt: interrupt)
    }
}

extension InputFile {
    public init(_ bytes: [UInt8], named name: String, limits: Limits, interrupt: Interrupt) {
        self.init(path: name, size: bytes.count, limit: limits.dataBytes, interrupt: interrupt) { StoredBytes(bytes) }
    }
}
