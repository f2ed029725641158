import Egress
import Glibc
import Node

/// Asks a person for something that nobody else should read on the screen.
enum SecretPrompt {
    private static let maximumBytes = 1_024

    /// - Throws: exit code 2 where there is nobody to ask.
    static func ask(_ question: String) throws(CommandFailure) -> Secret {
        let terminal = open("/dev/tty", O_RDWR | O_CLOEXEC)
        guard terminal >= 0 else {
            throw CommandFailure(
                code: .usage, message: "cannot prompt for a password without a terminal: use --password-file")
        }
        defer { close(terminal) }
        var before = termios()
        guard tcgetattr(terminal, &before) == 0 else {
            throw CommandFailure(code: .failed, message: "cannot disable terminal echo")
        }
        var silent = before
        silent.c_lflag &= ~tcflag_t(ECHO)
        silent.c_lflag |= tcflag_t(ECHONL)
        tcsetattr(terminal, TCSAFLUSH, &silent)
        defer { tcsetattr(terminal, TCSAFLUSH, &before) }
        Terminal.write("\(question): ", to: terminal)
        return Secret(line(from: terminal))
    }

    /// For a new one: asked twice, since it cannot be seen.
    static func askForNew(_ question: String) throws(CommandFailure) -> Secret {
        let first = try ask(question)
        guard try ask("Repeat the password") == first else {
            throw CommandFailure(code: .usage, message: "the passwords do not match")
        }
        return first
    }

    private static func line(from terminal: Int32) -> String {
        var bytes: [UInt8] = []
        var byte: UInt8 = 0
        while bytes.count < maximumBytes {
            let count = read(terminal, &byte, 1)
            if count < 0, errno == EINTR { continue }
            guard count == 1, byte != UInt8(ascii: "\n") else { break }
            bytes.append(byte)
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}
