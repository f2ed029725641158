import AgentRuntime
import Egress
import JSON

/// Which server answers for which top-level domain, as IANA publishes it (RFC 9224).
struct RDAPDirectory: Sendable {
    private let bases: [String: String]

    /// Nil for what is no such directory.
    init?(_ page: WebPage) {
        guard let file = try? AgentJSON.decode(JSONValue.self, from: page.body),
            let services = file["services"]?.arrayValue
        else { return nil }
        var bases: [String: String] = [:]
        for service in services {
            guard let parts = service.arrayValue, parts.count == 2 else { continue }
            let addresses = (parts[1].arrayValue ?? []).compactMap(\.stringValue)
            guard let address = addresses.first(where: { $0.hasPrefix("https:") }) ?? addresses.first else { continue }
            for zone in (parts[0].arrayValue ?? []).compactMap(\.stringValue) { bases[zone.lowercased()] = address }
        }
        self.bases = bases
    }

    /// Where to ask about a domain; nil where its registry has no such service. The longest entry holds.
    func query(for domain: String) -> EgressURL? {
        let labels = domain.split(separator: ".")
        for start in labels.indices {
            guard let base = bases[labels[start...].joined(separator: ".")] else { continue }
            return try? EgressURL("\(base)\(base.hasSuffix("/") ? "" : "/")domain/\(domain)")
        }
        return nil
    }
}
