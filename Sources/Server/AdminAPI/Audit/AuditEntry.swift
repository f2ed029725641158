import APISupport
import Access
import ClusterState
import FoundationEssentials
import JSON
import Storage
import Telemetry
import TextEncoding

/// A record of the audit chain as clients get it, from wherever it was read.
struct AuditEntry {
    var number: UInt64
    /// One JSON object, as it was hashed.
    var line: String
    var hash: [UInt8]

    /// The members of the line as they are, and two for people and programs that do not count in microseconds or bytes.
    func write(to json: inout JSONWriter) {
        json.object { json in
            json.raw(line.utf8.dropFirst().dropLast())
            let time = AuditLine.member("time_us", of: line).flatMap { UInt64($0) }
            json.field("occurred_at", time.map { WallTime(unsigned: $0).rfc3339 })
            json.field("hash", Hexadecimal.text(hash))
        }
    }
}

/// A part of the chain, newest first.
struct AuditPage {
    var entries: [AuditEntry] = []
    /// The number behind which the next page begins; nil at the end.
    var next: UInt64?
    /// PostgreSQL could not be asked.
    var isPartial = false
}

extension AuditQuery {
    /// What the state has of the chain: all of it where there is no PostgreSQL.
    /// - Parameter scanLimit: records to look at. A page of a rare kind may be short, and have a next one.
    func page(of state: ClusterState, scanLimit: UInt64) -> AuditPage {
        var page = AuditPage()
        let first = min(state.auditHead.number, (after ?? .max) - 1)
        var number = first
        while number > 0, let (found, record) = state.auditRecords(from: number, limit: 1).first, found == number {
            guard page.entries.count < limit, first - number < scanLimit else {
                page.next = number + 1
                break
            }
            if matches(record.line) {
                page.entries.append(AuditEntry(number: number, line: record.line, hash: [UInt8](record.hash)))
            }
            number -= 1
        }
        return page
    }

    private func matches(_ line: String) -> Bool {
        let texts = [
            ("tenant", tenant), ("actor", actor), ("action", action), ("resource", resource), ("result", result?.name),
        ]
        let time = AuditLine.member("time_us", of: line).flatMap { UInt64($0) }.map { WallTime(unsigned: $0) }
        guard let time, from.map({ time >= $0 }) ?? true, to.map({ time < $0 }) ?? true else { return false }
        return texts.allSatisfy { name, wanted in wanted.map { AuditLine.member(name, of: line) == $0 } ?? true }
    }
}
