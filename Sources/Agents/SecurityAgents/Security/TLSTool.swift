import AgentRuntime
import AnalysisKit
import Egress
import FoundationEssentials
import JSON

/// How a server speaks TLS, and what its certificate is worth.
struct TLSTool: Tool {
    let name: ToolName = "tls"
    let summary = "Tries TLS handshakes with a server: versions, ciphers, certificate chain, expiry and names."
    let inputSchema = WebTool.inputSchema

    private static let wornOut = "RC4:3DES:DES:NULL:EXPORT:SEED:IDEA"
    private static let withoutForwardSecrecy = "kRSA:!3DES"

    private static func rule(
        _ id: String, _ severity: Severity, _ title: String, _ description: String, _ remediation: String, cwe: String
    ) -> Rule {
        Rule(
            id: "tls.\(id)", severity: severity, certainty: .measured, title: title, description: description,
            remediation: remediation, cwe: cwe)
    }

    private static let expired = rule(
        "certificate-expired", .critical, "The certificate has expired",
        "Clients refuse the connection, or are configured to skip verification.",
        "Renew the certificate now and automate renewal.", cwe: "CWE-298")
    private static let expiring = rule(
        "certificate-expiring", .high, "The certificate expires soon",
        "From that day on clients refuse the connection.",
        "Renew the certificate and automate renewal.", cwe: "CWE-298")
    private static let distrusted = rule(
        "certificate-distrusted", .high, "The certificate is not trusted",
        "A client cannot distinguish this server from an impostor.",
        "Serve a certificate for this name from an authority that your clients know, with its whole chain.",
        cwe: "CWE-295")
    private static let weakKey = rule(
        "certificate-weak-key", .high, "The certificate's key or signature is weak",
        "It can be forged with widely available resources.",
        "Use a P-256 key, or RSA of at least 2,048 bits, signed with SHA-256 or better.", cwe: "CWE-326")
    private static let oldVersion = rule(
        "old-version", .medium, "An outdated version of TLS is accepted",
        "TLS 1.0 and 1.1 are deprecated (RFC 8996); an on-path attacker can downgrade clients to them.",
        "Accept TLS 1.2 and 1.3 only.", cwe: "CWE-327")
    private static let weakCipher = rule(
        "weak-cipher", .high, "A broken cipher is accepted", "What it encrypts can be read, or the key be found.",
        "Allow only ciphers with AEAD: AES-GCM and ChaCha20-Poly1305.", cwe: "CWE-327")
    private static let noForwardSecrecy = rule(
        "no-forward-secrecy", .low, "Connections without forward secrecy are accepted",
        "An attacker who records the traffic and later obtains the server's key can decrypt it.",
        "Remove ciphers with RSA key exchange from the configuration.", cwe: "CWE-326")
    private static let noModernVersion = rule(
        "no-modern-version", .medium, "Neither TLS 1.2 nor 1.3 is supported", "Current clients cannot connect.",
        "Enable TLS 1.3 and 1.2.", cwe: "CWE-327")

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        guard let url = try WebTool.address(arguments, context.limits), url.endpoint.scheme == .https else {
            return .nothingToDo(name)
        }
        let destination: CheckedDestination
        do {
            destination = try await context.client.resolve(
                userTarget: "\(url.endpoint.host)", port: url.endpoint.port, within: context.limits.security.handshake)
        } catch {
            throw AgentError(error, at: "\(url.endpoint)")
        }
        let limits = context.limits
        return try await context.threads.run(deadline: context.deadline) { interrupt throws(AgentError) in
            try examine(destination, at: "\(url.endpoint)", limits, interrupt)
        }
    }

    private func examine(
        _ destination: CheckedDestination, at place: String, _ limits: Limits, _ interrupt: Interrupt
    ) throws(AgentError) -> Evidence {
        func attempt(_ versions: ClosedRange<TLSVersion>, _ ciphers: String? = nil) throws(AgentError) -> TLSHandshake?
        {
            try interrupt.check()
            return try TLSHandshake.attempt(
                .init(versions: versions, ciphers: ciphers), with: destination, within: limits.security.handshake)
        }
        var findings: [Finding] = []
        func found(_ rule: Rule, _ evidence: String) {
            findings.append(WebTool.finding(rule, at: place, evidence: evidence, limits: limits))
        }
        var best = try attempt(.tls12 ... .tls13)
        for version in [TLSVersion.tls10, .tls11] {
            guard let old = try attempt(version...version) else { continue }
            found(Self.oldVersion, "\(version.text) with \(old.cipher)")
            if best == nil { best = old }
        }
        guard let best else { throw .unreachable(place, reason: "no TLS version could be negotiated") }
        if best.version < .tls12 { found(Self.noModernVersion, "the best version is \(best.version.text)") }
        if let weak = try attempt(.tls10 ... .tls12, Self.wornOut) { found(Self.weakCipher, weak.cipher) }
        if let plain = try attempt(.tls10 ... .tls12, Self.withoutForwardSecrecy) {
            found(Self.noForwardSecrecy, plain.cipher)
        }
        for (rule, evidence) in judge(best) { found(rule, evidence) }

        var evidence = Evidence(tool: name, headline: "", coverage: Coverage(examined: 1, seen: 1))
        evidence.setFindings(findings, limit: limits.findingsPerTool)
        let end = best.chain.first.map { ", certificate until \(Day.text($0.validUntil))" } ?? ""
        evidence.headline = "\(best.version.text) with \(best.cipher)\(end)"
        evidence.tables = [
            EvidenceTable(
                title: "Certificates",
                columns: [.init("Subject"), .init("Issuer"), .init("Valid until"), .init("Key"), .init("Signature")],
                rows: best.chain.map {
                    [$0.subject, $0.issuer, Day.text($0.validUntil), "\($0.keyType) \($0.keyBits)", $0.signature]
                }, limit: limits.tableRows)
        ]
        return evidence
    }

    private func judge(_ handshake: TLSHandshake) -> [(Rule, String)] {
        var found: [(Rule, String)] = []
        let now = Int64(Date().timeIntervalSince1970)
        for certificate in handshake.chain {
            let days = (certificate.validUntil - now) / 86_400
            let evidence = "\(certificate.subject), valid until \(Day.text(certificate.validUntil))"
            if certificate.validUntil < now {
                found.append((Self.expired, evidence))
            } else if days < 21 {
                var rule = Self.expiring
                if days >= 7 { rule.severity = .medium }
                found.append((rule, "\(evidence), in \(Grouped.many(Int(days), "day"))"))
            }
            let isShort = certificate.keyType == "RSA" ? certificate.keyBits < 2_048 : certificate.keyBits < 224
            let isWornOut = ["md5", "sha1"].contains { certificate.signature.lowercased().contains($0) }
            // Nobody checks the signature by which an authority vouches for itself.
            if isShort || (isWornOut && certificate.subject != certificate.issuer) {
                let key = "\(certificate.keyType) of \(certificate.keyBits) bits, \(certificate.signature)"
                found.append((Self.weakKey, "\(certificate.subject): \(key)"))
            }
        }
        // An expired certificate is not trusted either, which need not be said twice.
        let distrust = handshake.distrust.filter { $0 != TLSHandshake.expiry }
        if !distrust.isEmpty { found.append((Self.distrusted, distrust.joined(separator: "; "))) }
        return found
    }
}
