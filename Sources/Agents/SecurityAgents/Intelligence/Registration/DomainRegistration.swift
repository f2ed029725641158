import AnalysisKit
import JSON
import OpsAgents
import TextEncoding

/// What a registry knows of a domain.
struct DomainRegistration: Sendable, Hashable {
    var domain: String
    var registrar: String?
    /// Seconds since 1970, as are the others.
    var registeredAt: Int64?
    var changedAt: Int64?
    var expiresAt: Int64?
    /// In the words of RFC 8056: `client transfer prohibited`.
    var statuses: [String] = []
    /// In lower case, sorted.
    var nameServers: [String] = []
    /// By DNSSEC; nil where the registry does not say.
    var isSigned: Bool?

    private init(domain: String) { self.domain = domain }

    private static func moment(_ text: String) -> Int64? {
        // Some registries give the day only.
        for candidate in [text.trimmed, "\(text.trimmed.prefix(10))T00:00:00"] {
            if let moment = LogMoment.iso(Array(candidate.utf8)[...]) { return Int64(moment) }
        }
        return nil
    }

    private static func host(_ text: String) -> String {
        let name = text.lowercased()
        return name.hasSuffix(".") ? String(name.dropLast()) : name
    }
}

// MARK: RDAP

extension DomainRegistration {
    /// Reads a domain object (RFC 9083, section 5.3); nil for anything else.
    init?(rdap object: JSONValue) {
        guard object["objectClassName"]?.stringValue == "domain", let domain = object["ldhName"]?.stringValue else {
            return nil
        }
        self.init(domain: Self.host(domain))
        for event in object["events"]?.arrayValue ?? [] {
            guard let moment = event["eventDate"]?.stringValue.flatMap(Self.moment) else { continue }
            switch event["eventAction"]?.stringValue {
            case "registration": registeredAt = moment
            case "last changed": changedAt = moment
            case "expiration": expiresAt = moment
            default: break
            }
        }
        let registrars = (object["entities"]?.arrayValue ?? []).filter { entity in
            (entity["roles"]?.arrayValue ?? []).contains("registrar")
        }
        registrar = registrars.first.flatMap(Self.fullName)
        statuses = (object["status"]?.arrayValue ?? []).compactMap { $0.stringValue?.lowercased() }
        nameServers = (object["nameservers"]?.arrayValue ?? []).compactMap { $0["ldhName"]?.stringValue }
            .map(Self.host).sorted()
        isSigned = object["secureDNS"]?["delegationSigned"]?.boolValue
    }

    /// Reads the name from a jCard (RFC 7095): `["vcard", [["fn", {}, "text", "Example Registrar"], …]]`.
    private static func fullName(_ entity: JSONValue) -> String? {
        let properties = entity["vcardArray"]?.arrayValue?.last?.arrayValue ?? []
        let name = properties.first { $0.arrayValue?.first == "fn" }
        return name?.arrayValue?.last?.stringValue ?? entity["handle"]?.stringValue
    }
}

// MARK: WHOIS

extension DomainRegistration {
    private static let registrarNames: Set<String> = ["registrar", "registrar name", "sponsoring registrar"]
    private static let registeredNames: Set<String> = ["creation date", "created", "registered on", "registered"]
    private static let changedNames: Set<String> = [
        "updated date", "changed", "last updated", "last-modified", "modified",
    ]
    private static let expiresNames: Set<String> = [
        "registry expiry date", "registrar registration expiration date", "expiry date", "expiration date", "expires",
        "paid-till", "expire",
    ]
    private static let serverNames: Set<String> = ["name server", "nserver", "name servers"]
    private static let statusNames: Set<String> = ["domain status", "status", "state"]

    /// Reads an answer of lines with a name, a colon and a value, as most registries write it; nil where it tells
    /// nothing.
    init?(whois text: String, domain: String) {
        self.init(domain: domain)
        for line in text.split(whereSeparator: \.isNewline) where !line.hasPrefix("%") {
            guard let (name, value) = line.halves(at: ":"), !value.trimmed.isEmpty else { continue }
            read(name.trimmed.lowercased(), value.trimmed)
        }
        nameServers.sort()
        guard registrar != nil || registeredAt != nil || expiresAt != nil || !nameServers.isEmpty else { return nil }
    }

    /// The first value holds: further ones belong to contacts.
    private mutating func read(_ name: String, _ value: String) {
        if Self.registrarNames.contains(name) {
            registrar = registrar ?? value
        } else if Self.registeredNames.contains(name) {
            registeredAt = registeredAt ?? Self.moment(value)
        } else if Self.changedNames.contains(name) {
            changedAt = changedAt ?? Self.moment(value)
        } else if Self.expiresNames.contains(name) {
            expiresAt = expiresAt ?? Self.moment(value)
        } else if Self.serverNames.contains(name) {
            // Addresses may stand behind the name.
            if let host = value.split(separator: " ").first { nameServers.append(Self.host(String(host))) }
        } else if Self.statusNames.contains(name) {
            // `clientTransferProhibited https://icann.org/epp#clientTransferProhibited`
            if let status = value.split(separator: " ").first { statuses.append(Self.spaced(String(status))) }
        } else if name == "dnssec" {
            isSigned = isSigned ?? value.lowercased().hasPrefix("signed")
        }
    }

    private static func spaced(_ status: String) -> String {
        status.reduce(into: "") { words, letter in words += letter.isUppercase ? " \(letter.lowercased())" : "\(letter)"
        }
        .trimmed
    }
}
