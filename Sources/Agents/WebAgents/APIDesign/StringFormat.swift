import AnalysisKit
import Egress

/// The values of `format` that can be told apart for certain. Others say nothing about a value.
enum StringFormat: String, CaseIterable, Sendable {
    case date
    case moment = "date-time"
    case time, email, uuid, uri, ipv4, ipv6, byte

    func accepts(_ text: String) -> Bool {
        let bytes = Array(text.utf8)
        switch self {
        case .date: return Self.isDay(bytes[...])
        case .moment:
            return bytes.count > 11 && Self.isDay(bytes[..<10]) && [84, 116].contains(bytes[10])
                && Self.isTime(bytes[11...])
        case .time: return Self.isTime(bytes[...])
        case .email:
            guard let at = text.lastIndex(of: "@") else { return false }
            return at != text.startIndex && text.index(after: at) != text.endIndex
                && !bytes.contains(where: Ascii.isSpace)
        case .uuid:
            return bytes.count == 36
                && bytes.enumerated().allSatisfy { place, byte in
                    [8, 13, 18, 23].contains(place) ? byte == 45 : Self.isHexadecimal(byte)
                }
        case .uri:
            guard let scheme = text.halves(at: ":")?.0, let first = scheme.utf8.first, Ascii.isLetter(first) else {
                return false
            }
            return !bytes.contains(where: Ascii.isSpace)
                && scheme.utf8.allSatisfy { Ascii.isLetter($0) || Ascii.isDigit($0) || [43, 45, 46].contains($0) }
        case .ipv4: return IPAddress(text) != nil && !text.contains(":")
        case .ipv6: return IPAddress(text) != nil && text.contains(":")
        case .byte:
            return bytes.allSatisfy { Ascii.isLetter($0) || Ascii.isDigit($0) || [43, 45, 47, 61, 95].contains($0) }
        }
    }

    /// A value of this format.
    var example: String {
        switch self {
        case .date: "2026-01-31"
        case .moment: "2026-01-31T09:30:00Z"
        case .time: "09:30:00Z"
        case .email: "ada@example.com"
        case .uuid: "3f2b8a52-6c1d-4e0f-9a7b-5d4c3b2a1908"
        case .uri: "https://example.com/"
        case .ipv4: "192.0.2.1"
        case .ipv6: "2001:db8::1"
        case .byte: "QQ=="
        }
    }

    /// True where every value is short, whatever the schema says. (An address of mail has 254 characters at most.)
    var isBounded: Bool { self != .uri && self != .byte }

    private static func isHexadecimal(_ byte: UInt8) -> Bool { Ascii.isDigit(byte) || (byte | 32) &- 97 < 6 }

    /// `2026-01-31`, and a day that the calendar has.
    private static func isDay(_ bytes: ArraySlice<UInt8>) -> Bool {
        let parts = numbers(bytes, separator: 45, lengths: [4, 2, 2])
        guard parts.count == 3, (1...12).contains(parts[1]) else { return false }
        let isLeap = parts[0].isMultiple(of: 4) && (!parts[0].isMultiple(of: 100) || parts[0].isMultiple(of: 400))
        let days = [31, isLeap ? 29 : 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
        return (1...days[parts[1] - 1]).contains(parts[2])
    }

    /// `09:30:00.25+01:00`; the zone is required (RFC 3339).
    private static func isTime(_ bytes: ArraySlice<UInt8>) -> Bool {
        let clock = numbers(bytes.prefix(8), separator: 58, lengths: [2, 2, 2])
        guard clock.count == 3, clock[0] < 24, clock[1] < 60, clock[2] <= 60 else { return false }
        var rest = bytes.dropFirst(8)
        if rest.first == 46 {
            let fraction = rest.dropFirst().prefix(while: Ascii.isDigit)
            guard !fraction.isEmpty else { return false }
            rest = rest.dropFirst(1 + fraction.count)
        }
        if rest.count == 1 { return rest.first == 90 || rest.first == 122 }
        guard rest.first == 43 || rest.first == 45 else { return false }
        let zone = numbers(rest.dropFirst(), separator: 58, lengths: [2, 2])
        return zone.count == 2 && zone[0] < 24 && zone[1] < 60
    }

    /// Numbers of exactly these lengths, or none.
    private static func numbers(_ bytes: ArraySlice<UInt8>, separator: UInt8, lengths: [Int]) -> [Int] {
        let parts = bytes.split(separator: separator, omittingEmptySubsequences: false)
        guard parts.map(\.count) == lengths, parts.allSatisfy({ $0.allSatisfy(Ascii.isDigit) }) else { return [] }
        return parts.compactMap { Int(String(decoding: $0, as: UTF8.self)) }
    }
}
