import Glibc
import Node
import Synchronization
import TextEncoding

/// Results go to the standard output, everything said about them to the standard error.
enum Terminal {
    private struct State {
        var hasWritten = false
        var showsWaitingNote = false
        var outputErrno: Int32?
    }

    private static let state = Mutex(State())
    private static let clearLine = "\r\u{1B}[K"
    private static let silence = Duration.seconds(2)

    /// A failed write fails the command when it ends. A reader that stops early, such as `head`, is not a failure.
    static func output(_ text: String) { writeLine(printable(text)) }

    /// Like `output`, but a file or a pipe gets the text unchanged.
    static func output(data text: String) { writeLine(isatty(STDOUT_FILENO) == 1 ? printable(text) : text) }

    private static func writeLine(_ text: String) {
        guard !write(Array((text + "\n").utf8), to: STDOUT_FILENO), errno != EPIPE else { return }
        let code = errno
        state.withLock { $0.outputErrno = code }
    }

    static func error(_ text: String) { write(printable(text) + "\n", to: STDERR_FILENO) }

    static var outputProblem: String? { state.withLock { $0.outputErrno }.map { String(cString: strerror($0)) } }

    /// Shows the note on a terminal if the command stays silent for a while. The next write removes it.
    static func noteIfSilent(_ note: String) {
        guard isatty(STDERR_FILENO) == 1 else { return }
        Task {
            try await Task.sleep(for: silence)
            state.withLock { state in
                guard !state.hasWritten else { return }
                state.showsWaitingNote = writeAll(Array((clearLine + printable(note)).utf8), to: STDERR_FILENO)
            }
        }
    }

    static func endWaitingNote() {
        state.withLock { state in
            if state.showsWaitingNote { _ = writeAll(Array(clearLine.utf8), to: STDERR_FILENO) }
            state.showsWaitingNote = false
            state.hasWritten = true
        }
    }

    /// Replaces the last line of the standard error where a person watches it.
    static func progress(_ text: String) {
        guard isatty(STDERR_FILENO) == 1 else { return }
        write(clearLine + printable(text), to: STDERR_FILENO)
    }

    /// What others have written, such as a task's title, must not move the cursor or pass itself off as our own words.
    /// Invisible characters are escaped, as in the dashboard.
    static func printable(_ text: String) -> String {
        replacing(in: text) { isControl($0) ? "\u{FFFD}" : escaped($0) }
    }

    /// Like `printable`, but for compact JSON, whose value stays the same.
    static func printable(json: [UInt8]) -> String { replacing(in: String(decoding: json, as: UTF8.self), by: escaped) }

    private static func replacing(in text: String, by replacement: (Unicode.Scalar) -> String) -> String {
        guard text.unicodeScalars.contains(where: { isControl($0) || $0.isInvisible }) else { return text }
        var shown = ""
        var previous: Unicode.Scalar = " "
        for scalar in text.unicodeScalars {
            let isHidden = isControl(scalar) || scalar.isInvisible && !scalar.shapes(previous)
            if isHidden { shown += replacement(scalar) } else { shown.unicodeScalars.append(scalar) }
            previous = scalar
        }
        return shown
    }

    private static func escaped(_ scalar: Unicode.Scalar) -> String {
        scalar.utf16.map { unit in
            let digits = String(unit, radix: 16)
            return "\\u\(String(repeating: "0", count: 4 - digits.count))\(digits)"
        }.joined()
    }

    private static func isControl(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar.value {
        case 0x09, 0x0A: false
        // C0, DEL and C1; what turns the direction of writing around.
        case ..<0x20, 0x7F..<0xA0, 0x202A...0x202E, 0x2066...0x2069: true
        default: false
        }
    }

    static func write(_ text: String, to descriptor: Int32) { _ = write(Array(text.utf8), to: descriptor) }

    /// As they are.
    /// - Returns: whether all of them were taken.
    static func write(_ bytes: [UInt8], to descriptor: Int32) -> Bool {
        endWaitingNote()
        return writeAll(bytes, to: descriptor)
    }

    private static func writeAll(_ bytes: [UInt8], to descriptor: Int32) -> Bool {
        var bytes = bytes[...]
        while !bytes.isEmpty {
            let count = bytes.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            if count < 0, errno == EINTR || errno == EAGAIN { continue }
            guard count > 0 else { return false }
            bytes = bytes.dropFirst(count)
        }
        return true
    }

    /// To one decimal, and a whole number without; a dash for none.
    static func figure(_ value: Double?) -> String {
        guard let value else { return "-" }
        let rounded = (value * 10).rounded() / 10
        return Int(exactly: rounded)?.description ?? rounded.description
    }

    static func size(_ bytes: Int) -> String {
        let (unit, shift) = bytes >= 1 << 30 ? ("GiB", 30) : bytes >= 1 << 20 ? ("MiB", 20) : ("KiB", 10)
        return bytes < 1 << 10 ? "\(bytes) B" : "\(figure(Double(bytes) / Double(1 << shift))) \(unit)"
    }

    /// Columns wide enough for their longest cell, two spaces apart. A cell is one line.
    static func table(_ rows: [[String]]) -> String {
        let rows = rows.map { $0.map { String($0.map { $0.isNewline || $0 == "\t" ? " " : $0 }) } }
        let columns = rows.map(\.count).max() ?? 0
        let widths = (0..<columns).map { column in rows.map { column < $0.count ? $0[column].count : 0 }.max() ?? 0 }
        return rows.map { row in
            var line = ""
            for (column, cell) in row.enumerated() {
                line += cell
                if column + 1 < row.count { line += String(repeating: " ", count: widths[column] - cell.count + 2) }
            }
            return line
        }.joined(separator: "\n")
    }
}
