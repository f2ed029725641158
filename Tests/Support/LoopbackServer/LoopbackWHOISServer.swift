import Glibc

/// A WHOIS server on 127.0.0.1: reads a line, answers it, hangs up.
public final class LoopbackWHOISServer: Sendable {
    public let port: UInt16
    private let listener: Int32

    public init(_ answer: @escaping @Sendable (String) -> String) throws {
        (listener, port) = try LoopbackServer.listen()
        let listener = listener
        LoopbackServer.onThread {
            while true {
                let connection = accept(listener, nil, nil)
                guard connection >= 0 else { break }
                var line = [UInt8](repeating: 0, count: 512)
                let count = max(0, recv(connection, &line, line.count, 0))
                let question = String(decoding: line.prefix(count).prefix { $0 > 0x20 }, as: UTF8.self)
                let text = Array(answer(question).utf8)
                _ = send(connection, text, text.count, Int32(MSG_NOSIGNAL))
                close(connection)
            }
            close(listener)
        }
    }

    public func stop() { shutdown(listener, Int32(SHUT_RDWR)) }
}
