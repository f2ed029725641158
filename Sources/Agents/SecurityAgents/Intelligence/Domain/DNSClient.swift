import AnalysisKit
import CResolver
import Egress

/// Asks name servers, by glibc's resolver. Blocks: for tool threads.
struct DNSClient: Sendable {
    /// Empty for those of the system. The resolver asks three at most.
    var nameServers: [NameServer] = []

    struct Answer: Sendable {
        /// Those of an alias's target stand behind the alias.
        var records: [DNSRecord]
        /// False where there is no such name, of whatever type.
        var nameExists: Bool

        func records(_ kind: DNSRecord.Kind) -> [DNSRecord] { records.filter { $0.kind == kind } }
    }

    /// - Parameter name: taken as a whole; no search list is applied.
    /// - Throws: `unreachable` where no name server has an answer.
    func ask(_ kind: DNSRecord.Kind, of name: String, limits: Limits) throws(AgentError) -> Answer {
        let servers = nameServers.map { amas_name_server(address: $0.address, port: $0.port) }
        let seconds = Int32(clamping: max(1, limits.security.nameServerWait.components.seconds))
        var answer = [UInt8](repeating: 0, count: Int(NS_MAXMSG))
        let size = amas_dns_ask(
            name, kind.rawValue, servers, Int32(clamping: servers.count), seconds, &answer,
            Int32(clamping: answer.count))
        if size >= 0 {
            let records = DNSRecord.all(in: Array(answer.prefix(Int(size))), limit: limits.security.dnsRecords)
            return Answer(records: records, nameExists: true)
        }
        guard size == amas_dns_no_such_name || size == amas_dns_no_such_record else {
            throw .unreachable(name, reason: "no name server responded")
        }
        return Answer(records: [], nameExists: size == amas_dns_no_such_record)
    }

    /// A name and those above it, down to two labels. Of a long one the uppermost seven, as DMARC walks up.
    static func lineage(of name: String) -> [String] {
        let labels = name.split(separator: ".")
        var starts = Array(labels.indices.dropLast())
        if starts.count > 8 { starts = [0] + starts.suffix(7) }
        return starts.map { labels[$0...].joined(separator: ".") }
    }
}
