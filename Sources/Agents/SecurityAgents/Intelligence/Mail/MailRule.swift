import AnalysisKit

/// What weakens a domain's protection against forged mail, and what it costs of 100 points.
struct MailRule: Sendable {
    var rule: Rule
    var points: Int

    private init(
        _ id: String, _ severity: Severity, points: Int, _ title: String, _ description: String, _ remediation: String
    ) {
        rule = Rule(
            id: id, severity: severity, certainty: .measured, title: title, description: description,
            remediation: remediation, cwe: "CWE-290")
        self.points = points
    }

    // MARK: SPF

    static let noSPF = MailRule(
        "spf.missing", .medium, points: 45, "The domain does not say who may send its mail",
        "Receivers cannot tell its servers from those of a forger.",
        "Publish an SPF record: v=spf1, your senders, -all; for a domain that sends no mail v=spf1 -all.")
    static let severalSPF = MailRule(
        "spf.several-records", .high, points: 45, "More than one SPF record",
        "Receivers must reject both (RFC 7208, section 4.5), as if there were none.",
        "Join the terms of all SPF records in one.")
    static let brokenSPF = MailRule(
        "spf.syntax", .high, points: 45, "Invalid SPF record",
        "One invalid term invalidates the whole record.", "Correct the terms of the SPF record.")
    static let brokenInclude = MailRule(
        "spf.broken-include", .high, points: 45, "The SPF record includes a record that does not exist",
        "Receivers must then treat the whole record as invalid (RFC 7208, section 5.2), and may refuse the mail.",
        "Remove includes without an SPF record, or update them to the service's current name.")
    static let tooManyLookups = MailRule(
        "spf.too-many-lookups", .high, points: 40, "The SPF record needs too many look-ups",
        "Receivers stop after ten look-ups and treat the record as invalid, at least for senders listed late in it.",
        "Remove includes of services that you no longer use, or give each service a subdomain of its own to send from."
    )
    static let passesAnybody = MailRule(
        "spf.pass-all", .high, points: 60, "The SPF record allows any sender",
        "The record confirms forged mail as genuine, which is worse than none.",
        "End the SPF record with -all, and name only networks of your own.")
    static let openEnd = MailRule(
        "spf.open-end", .medium, points: 25, "The SPF record has no policy for other senders",
        "It names the permitted senders, but says nothing against the rest.", "End the SPF record with -all or ~all.")
    static let afterAll = MailRule(
        "spf.after-all", .medium, points: 10, "Terms after all in the SPF record",
        "all matches every sender, so later terms are never evaluated: those senders are rejected.",
        "Put all at the end of the SPF record.")
    static let reverseLookup = MailRule(
        "spf.ptr", .low, points: 5, "The SPF record uses ptr",
        "It is slow and unreliable, and must no longer be used (RFC 7208, section 5.5).",
        "Name the servers by ip4, ip6 or a instead of ptr.")

    // MARK: DMARC

    static let noDMARC = MailRule(
        "dmarc.missing", .medium, points: 45, "No DMARC record",
        "SPF protects only the envelope sender; without DMARC anyone can use the domain in the From header.",
        "Publish a DMARC record: begin with v=DMARC1; p=none; rua=mailto:…, and go on to p=reject.")
    static let severalDMARC = MailRule(
        "dmarc.several-records", .high, points: 45, "More than one DMARC record",
        "Receivers must then apply none of them (RFC 7489, section 6.6.3).", "Keep one DMARC record.")
    static let brokenDMARC = MailRule(
        "dmarc.syntax", .high, points: 45, "A DMARC record that receivers cannot use",
        "Depending on the part that is wrong they skip it, or the whole record.",
        "Correct the tags of the DMARC record.")
    static let onlyMonitors = MailRule(
        "dmarc.monitoring-only", .medium, points: 25, "DMARC policy is monitor-only",
        "With p=none forged mail is reported and delivered all the same.",
        "Once the reports name no sender of your own any more, set p=quarantine, then p=reject.")
    static let weakSubdomains = MailRule(
        "dmarc.weak-subdomains", .medium, points: 10, "DMARC protects subdomains less than the domain",
        "An attacker can spoof a subdomain, even one that does not exist.", "Remove sp= from the DMARC record.")
    static let partial = MailRule(
        "dmarc.partial", .low, points: 10, "DMARC applies to only part of the mail",
        "The rest of the forged mail is treated more mildly.", "Remove pct= from the DMARC record.")
    static let noReports = MailRule(
        "dmarc.no-reports", .low, points: 5, "DMARC reports have no recipient",
        "A forger's attempts go unnoticed, and so does genuine mail that fails.",
        "Add rua=mailto: with a monitored address.")
    static let refusedReports = MailRule(
        "dmarc.reports-not-accepted", .low, points: 5, "DMARC reports go to a domain that has not agreed",
        "Receivers send none unless the other domain declares that it accepts them (RFC 7489, section 7.1).",
        "Have the receiving domain publish the TXT record v=DMARC1 under the name that the finding shows.")
}
