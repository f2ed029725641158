import AnalysisKit

/// What can take a domain away from its owner.
enum RegistrationRules {
    private static func rule(
        _ id: String, _ severity: Severity, _ title: String, _ description: String, _ remediation: String
    ) -> Rule {
        Rule(
            id: "registration.\(id)", severity: severity, certainty: .measured, title: title, description: description,
            remediation: remediation)
    }

    private static let expired = rule(
        "expired", .critical, "The registration has expired",
        "Web and mail stop, and in a few weeks anybody can register the name and receive what is meant for you.",
        "Renew the domain at its registrar today; most registrars have a grace period.")
    private static let expiring = rule(
        "expiring", .medium, "The registration expires soon",
        "If the renewal fails, web and mail stop on that day.",
        "Renew the domain and enable automatic renewal.")
    private static let onHold = rule(
        "on-hold", .high, "The domain is on hold",
        "The registry keeps it out of the name servers: for an unpaid bill, an unconfirmed address or a dispute.",
        "Ask the registrar what the hold is for.")
    private static let unlocked = rule(
        "unlocked", .low, "The domain can be transferred away",
        "An attacker who compromises the account or deceives the registrar can transfer the domain.",
        "Have the registrar lock the domain against transfers.")
    private static let otherServers = rule(
        "name-servers-differ", .medium, "Registry and zone name different name servers",
        "Some queries go to obsolete servers, which return stale data or do not respond.",
        "Give the registrar the same name servers as the NS records of the zone.")

    /// In days before the end.
    private static let warning: Int64 = 30
    private static let alarm: Int64 = 7

    /// - Parameters:
    ///   - servers: those that the zone names, sorted; empty where that is not known.
    ///   - now: seconds since 1970.
    static func problems(
        of registration: DomainRegistration, servers: [String], now: Int64
    ) -> [(rule: Rule, evidence: String)] {
        let statuses = registration.statuses
        var found: [(rule: Rule, evidence: String)] = []
        let lapse = statuses.first { ["redemption period", "pending delete"].contains($0) }
        if let end = registration.expiresAt, end < now || lapse != nil {
            found.append((expired, "expires \(Day.text(end))\(lapse.map { ", \($0)" } ?? "")"))
        } else if let lapse {
            found.append((expired, lapse))
        } else if let end = registration.expiresAt, (end - now) / 86_400 < warning {
            var rule = expiring
            let days = (end - now) / 86_400
            if days < alarm { rule.severity = .high }
            found.append((rule, "expires \(Day.text(end)), in \(Grouped.many(Int(days), "day"))"))
        }
        if let hold = statuses.first(where: { $0.hasSuffix(" hold") }) { found.append((onHold, hold)) }
        // Registries of countries have rules of their own for transfers, and seldom say so.
        let isGeneric = (registration.domain.split(separator: ".").last?.count ?? 0) > 2
        if isGeneric, !statuses.isEmpty, !statuses.contains(where: { $0.hasSuffix("transfer prohibited") }) {
            found.append((unlocked, "status: \(statuses.joined(separator: ", "))"))
        }
        if !servers.isEmpty, !registration.nameServers.isEmpty, servers != registration.nameServers {
            let (registry, zone) = (registration.nameServers.joined(separator: ", "), servers.joined(separator: ", "))
            found.append((otherServers, "registry: \(registry); zone: \(zone)"))
        }
        return found
    }
}
