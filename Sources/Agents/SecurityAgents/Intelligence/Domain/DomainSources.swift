import AnalysisKit
public import Egress

/// Whom a node asks about domains. By default the name servers of the system, and the public registries.
public struct DomainSources: Sendable, Hashable, Codable {
    /// Empty for those of the system. Three at most are asked.
    public var nameServers: [NameServer] = []
    /// The URL of the list of registries that speak RDAP, in the form of RFC 9224.
    public var registries = "https://data.iana.org/rdap/dns.json"
    /// Knows the WHOIS servers of all top-level domains. They are asked at the same port.
    public var whois = WHOISServer(host: "whois.iana.org")

    public init() {}

    /// Turns names into addresses, so that a host is reached where the examined records say.
    public var hostLookup: HostLookup {
        guard !nameServers.isEmpty else { return systemHostLookup }
        let client = DNSClient(nameServers: nameServers)
        return { name in
            // Only the machine itself knows names without a domain, such as `localhost`.
            name.contains(".") ? client.addresses(of: name) : systemHostLookup(name)
        }
    }
}

/// An IPv4 address and a port.
public struct NameServer: Sendable, Hashable, Codable, CustomStringConvertible {
    let address: UInt32
    var port: UInt16 = 53

    /// Reads `192.0.2.1` or `192.0.2.1:5353`; nil for anything else.
    public init?(_ text: String) {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count <= 2, case .v4(let address)? = IPAddress(String(parts[0])) else { return nil }
        self.address = address
        guard parts.count == 2 else { return }
        guard let port = UInt16(parts[1]), port > 0 else { return nil }
        self.port = port
    }

    public var description: String { "\(IPAddress.v4(address)):\(port)" }
}

extension DNSClient {
    /// As the system would look them up. Blocks.
    fileprivate func addresses(of name: String) -> Result<[IPAddress], ResolutionFailure> {
        var (found, isAnswered): ([IPAddress], Bool) = ([], false)
        for kind in [DNSRecord.Kind.a, .aaaa] {
            guard let answer = try? ask(kind, of: name, limits: Limits()) else { continue }
            isAnswered = true
            for record in answer.records(kind) {
                if case .address(let address) = record.value { found.append(address) }
            }
        }
        return found.isEmpty ? .failure(isAnswered ? .notFound : .temporary) : .success(found)
    }
}
