import AnalysisKit

/// What is wrong with the records of a domain.
enum DomainRules {
    private static func rule(
        _ id: String, _ severity: Severity, _ title: String, _ description: String, _ remediation: String,
        certainty: Certainty = .measured, cwe: String? = nil
    ) -> Rule {
        Rule(
            id: "dns.\(id)", severity: severity, certainty: certainty, title: title, description: description,
            remediation: remediation, cwe: cwe)
    }

    static let danglingAlias = rule(
        "dangling-alias", .high, "Dangling CNAME record",
        "Anyone who registers the target name, or claims it at a hosting service, takes over this name.",
        "Remove dangling CNAME records from the zone.", certainty: .likely, cwe: "CWE-672")
    static let danglingNameServer = rule(
        "dangling-name-server", .high, "A name server that cannot be found",
        "Some queries fail and must be retried; anyone who takes over the name can respond to them.",
        "Remove name servers without an address from the zone and its delegation.", cwe: "CWE-672")
    static let danglingMailExchange = rule(
        "dangling-mail-exchange", .medium, "A mail server that cannot be found",
        "Mail is delayed, or lost if there is no other server; anyone who takes over the name receives it.",
        "Remove mail servers without an address from the MX records.", cwe: "CWE-672")
    static let aliasAsHost = rule(
        "alias-as-host", .low, "A mail or name server that is an alias",
        "MX and NS records must name a host with addresses of its own (RFC 2181, section 10.3); some servers refuse others.",
        "Name the host behind the alias in MX and NS records.")
    static let singleNameServer = rule(
        "single-name-server", .medium, "Only one name server",
        "When it fails, the whole domain is gone: web, mail, everything.",
        "Have the zone served by at least two name servers in different networks.")
    static let noAuthority = rule(
        "no-caa", .low, "Any authority may issue certificates",
        "Without a CAA record the weakest of all authorities decides who gets a certificate for this name.",
        "Publish CAA records that name the authorities you use.")
    static let unknownTag = rule(
        "caa-unknown-tag", .medium, "A CAA record that no authority understands",
        "Authorities skip a tag that they do not know, or refuse every certificate if the record is marked critical.",
        "Correct the tags of CAA records: issue, issuewild, issuemail or iodef.")

    /// RFC 8659, 8657 and 9495, and what the authorities' forum has added.
    static let authorityTags: Set<String> = [
        "issue", "issuewild", "issuemail", "issuevmc", "iodef", "contactemail", "contactphone",
    ]
}
