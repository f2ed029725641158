import Glibc
import Node

/// What a command is given in a file, or through a pipe.
enum InputFile {
    /// Reads UTF-8 or UTF-16, and drops a byte order mark.
    /// - Parameter path: `-` is the standard input.
    static func text(_ path: String) throws(CommandFailure) -> String {
        let input = InputParts(path)
        guard let text = decoded(try input.rest()) else {
            throw CommandFailure(code: .usage, message: "\(input.unreadable.message): it is not UTF-8 or UTF-16 text")
        }
        return text.unicodeScalars.first == "\u{FEFF}" ? String(text.unicodeScalars.dropFirst()) : text
    }

    /// UTF-16 starts with its byte order mark, or with an ASCII character.
    private static func decoded(_ bytes: [UInt8]) -> String? {
        guard bytes.count >= 2, bytes.count.isMultiple(of: 2), bytes[0] >= 0xFE || bytes[0] == 0 || bytes[1] == 0 else {
            return String(validating: bytes, as: UTF8.self)
        }
        let high = bytes[0] == 0xFE || bytes[0] == 0 ? 0 : 1
        let units = stride(from: 0, to: bytes.count, by: 2).map { UInt16(bytes[$0 + high]) << 8 | UInt16(bytes[$0 + 1 - high]) }
        return String(validating: units, as: UTF16.self)
    }
}

/// The same a line at a time: it may be larger than the memory.
final class InputLines {
    /// Nothing that is read so has longer ones.
    private static let lineBytes = 1 << 20

    private let input: InputParts
    private var bytes: [UInt8] = []
    private var start = 0

    /// - Parameter path: `-` is the standard input.
    init(_ path: String) {
        input = InputParts(path)
    }

    /// Without its end; nil after the last one.
    func next() throws(CommandFailure) -> String? {
        var searched = start
        while true {
            if let end = bytes[searched...].firstIndex(of: UInt8(ascii: "\n")) {
                defer { start = end + 1 }
                return try text(bytes[start..<end])
            }
            bytes.removeFirst(start)
            (start, searched) = (0, bytes.count)
            guard bytes.count <= Self.lineBytes else { throw input.unreadable }
            guard let part = try input.next() else {
                defer { bytes = [] }
                return try bytes.isEmpty ? nil : text(bytes[...])
            }
            bytes += part
        }
    }

    private func text(_ line: ArraySlice<UInt8>) throws(CommandFailure) -> String {
        guard let text = String(validating: line, as: UTF8.self) else { throw input.unreadable }
        return text
    }
}

/// An open file, a part at a time as it comes. Foundation takes nothing from pipes.
final class InputParts {
    private static let partBytes = 64 << 10

    private let descriptor: Int32
    private var part = [UInt8](repeating: 0, count: InputParts.partBytes)
    let unreadable: CommandFailure

    /// - Parameter path: `-` is the standard input.
    init(_ path: String) {
        unreadable = CommandFailure(
            code: .usage, message: "cannot read \(path == "-" ? "the standard input" : path)")
        descriptor = path == "-" ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC)
        if path == "-", isatty(STDIN_FILENO) == 1 { Terminal.error("reading from the terminal; end with Ctrl-D") }
    }

    deinit {
        if descriptor > STDIN_FILENO { close(descriptor) }
    }

    func rest() throws(CommandFailure) -> [UInt8] {
        var bytes: [UInt8] = []
        while let part = try next() { bytes += part }
        return bytes
    }

    /// Nil at the end.
    func next() throws(CommandFailure) -> ArraySlice<UInt8>? {
        while true {
            let count = read(descriptor, &part, Self.partBytes)
            if count > 0 { return part.prefix(count) }
            if count == 0 { return nil }
            if errno != EINTR { throw unreadable }
        }
    }
}
