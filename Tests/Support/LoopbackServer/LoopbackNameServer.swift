import Glibc
import Synchronization

/// A name server on 127.0.0.1 that answers from a few lines, and knows nothing else.
public final class LoopbackNameServer: Sendable {
    private struct Record: Sendable {
        var type: UInt16
        var data: [UInt8]
        /// Of an alias.
        var target = ""
    }

    public let port: UInt16
    private let descriptor: Int32
    private let zone: [String: [Record]]
    private let isStopped = Atomic(false)

    /// - Parameter zone: a record a line, `example.org MX 10 mail.example.org`; texts without quotes.
    public init(_ zone: String) throws {
        var records: [String: [Record]] = [:]
        for line in zone.split(separator: "\n") {
            let parts = line.split(separator: " ", maxSplits: 2).map(String.init)
            records[parts[0], default: []].append(Self.record(parts[1], parts[2]))
        }
        self.zone = records
        descriptor = socket(AF_INET, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        let (bound, opened) = (length, descriptor)
        let code = withUnsafeMutablePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { pointer in
                bind(opened, pointer, bound) == 0 ? getsockname(opened, pointer, &length) : -1
            }
        }
        guard code == 0 else { throw LoopbackError(code: errno) }
        port = UInt16(bigEndian: address.sin_port)
        // Woken now and then, to see whether it shall stop.
        var patience = timeval(tv_sec: 0, tv_usec: 100_000)
        setsockopt(descriptor, SOL_SOCKET, SO_RCVTIMEO, &patience, socklen_t(MemoryLayout<timeval>.size))
        LoopbackServer.onThread { [self] in serve() }
    }

    public func stop() { isStopped.store(true, ordering: .relaxed) }

    private func serve() {
        var query = [UInt8](repeating: 0, count: 4_096)
        while !isStopped.load(ordering: .relaxed) {
            var asker = sockaddr_storage()
            var length = socklen_t(MemoryLayout<sockaddr_storage>.size)
            withUnsafeMutablePointer(to: &asker) { pointer in
                pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { pointer in
                    let count = recvfrom(descriptor, &query, query.count, 0, pointer, &length)
                    guard count > 16 else { return }
                    let answer = reply(to: Array(query.prefix(count)))
                    _ = sendto(descriptor, answer, answer.count, 0, pointer, length)
                }
            }
        }
        close(descriptor)
    }

    private func reply(to query: [UInt8]) -> [UInt8] {
        var (place, labels): (Int, [String]) = (12, [])
        while query[place] != 0 {
            let end = place + 1 + Int(query[place])
            labels.append(String(decoding: query[(place + 1)..<end], as: UTF8.self))
            place = end
        }
        let type = UInt16(query[place + 1]) << 8 | UInt16(query[place + 2])
        var name = labels.joined(separator: ".").lowercased()
        var answers: [[UInt8]] = []
        while true {
            let records = zone[name] ?? []
            answers += records.filter { $0.type == type }.map { Self.encoded(name, $0) }
            guard type != 5, let alias = records.first(where: { $0.type == 5 }) else { break }
            answers.append(Self.encoded(name, alias))
            name = alias.target
        }
        let exists = zone.keys.contains { $0 == name || $0.hasSuffix(".\(name)") }
        let head: [UInt8] = [query[0], query[1], 0x85, exists ? 0x80 : 0x83, 0, 1, 0, UInt8(answers.count), 0, 0, 0, 0]
        return Array([head, Array(query[12..<(place + 5)]), Array(answers.joined())].joined())
    }

    private static func encoded(_ owner: String, _ record: Record) -> [UInt8] {
        // Of the internet, to be kept for an hour.
        let parts = [
            bytes(owner), number(record.type), [0, 1, 0, 0, 0x0e, 0x10], number(UInt16(record.data.count)), record.data,
        ]
        return Array(parts.joined())
    }

    private static func number(_ value: UInt16) -> [UInt8] { [UInt8(value >> 8), UInt8(value & 255)] }

    private static func bytes(_ name: String) -> [UInt8] {
        var bytes: [UInt8] = []
        for label in name.split(separator: ".") {
            bytes.append(UInt8(label.utf8.count))
            bytes += Array(label.utf8)
        }
        return bytes + [0]
    }

    private static func record(_ type: String, _ value: String) -> Record {
        let parts = value.split(separator: " ").map(String.init)
        switch type {
        case "A": return Record(type: 1, data: value.split(separator: ".").compactMap { UInt8($0) })
        case "NS": return Record(type: 2, data: bytes(value))
        case "CNAME": return Record(type: 5, data: bytes(value), target: value)
        case "SOA":
            let parts = [bytes(value), bytes("hostmaster.\(value)"), [UInt8](repeating: 1, count: 20)]
            return Record(type: 6, data: Array(parts.joined()))
        case "MX": return Record(type: 15, data: number(UInt16(parts[0]) ?? 0) + bytes(parts[1]))
        case "TXT":
            // Strings hold 255 bytes; longer texts are written in several.
            let text = Array(value.utf8)
            let pieces = stride(from: 0, to: text.count, by: 255).map { Array(text[$0..<min($0 + 255, text.count)]) }
            return Record(type: 16, data: Array(pieces.map { [UInt8($0.count)] + $0 }.joined()))
        case "AAAA": return Record(type: 28, data: [UInt8](repeating: 0, count: 15) + [UInt8(value.dropFirst(2)) ?? 1])
        case "CAA":
            let (tag, content) = (Array(parts[1].utf8), Array(parts[2].utf8))
            return Record(type: 257, data: Array([[UInt8(parts[0]) ?? 0, UInt8(tag.count)], tag, content].joined()))
        default: preconditionFailure("no such type of record: \(type)")
        }
    }
}
