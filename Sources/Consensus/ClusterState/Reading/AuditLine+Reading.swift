import FoundationEssentials
import JSON

extension AuditLine {
    /// What a member of a line of the chain says: a number's digits, or the text that was written there. Nil if the line
    /// has no such member.
    public static func member(_ name: String, of line: String) -> String? {
        guard let value = RawJSON.member(name, of: Array(line.utf8)) else { return nil }
        guard value.first == UInt8(ascii: "\"") else { return String(decoding: value, as: UTF8.self) }
        // Nearly every text stands there as it is.
        guard value.contains(UInt8(ascii: "\\")) else {
            return String(decoding: value.dropFirst().dropLast(), as: UTF8.self)
        }
        return try? JSONDecoder().decode(String.self, from: Data(value))
    }

    /// Of the entry that has brought the record; zero if the line is none.
    public static func revision(of line: String) -> Revision {
        Revision(rawValue: member("revision", of: line).flatMap { UInt64($0) } ?? 0)
    }
}

extension AuditRecord {
    /// Of the entry that has brought it.
    public var revision: Revision { AuditLine.revision(of: line) }
}
