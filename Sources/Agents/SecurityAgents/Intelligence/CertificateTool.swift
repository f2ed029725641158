import AgentRuntime
import AnalysisKit
import Egress
import FoundationEssentials
import JSON

/// Who vouches for a server, for how long, and with which keys.
struct CertificateTool: Tool {
    let name: ToolName = "certificate"
    let summary = "Reads the certificates that a server presents."
    let inputSchema = InvestigatedHost.inputSchema

    private static let distrusted = Rule(
        id: "certificate.distrusted", severity: .high, certainty: .measured,
        title: "Clients do not trust the certificate",
        description: "Visitors see a warning and cannot distinguish this server from an impostor.",
        remediation:
            "Serve a valid certificate for this name with its whole chain, from an authority that clients know.",
        cwe: "CWE-295")
    private static let expiring = Rule(
        id: "certificate.expiring", severity: .medium, certainty: .measured, title: "The certificate expires soon",
        description: "Automatic renewal normally happens weeks before expiry; this certificate has not been renewed.",
        remediation: "Renew the certificate, and find out why automatic renewal failed.", cwe: "CWE-298")

    /// In days before the end. The shortest certificates in use are renewed earlier than that.
    private static let warning: Int64 = 14

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        let endpoint = try InvestigatedHost(arguments, context.limits).url.endpoint
        guard endpoint.scheme == .https else { return .nothingToDo(name) }
        let limits = context.limits
        let destination: CheckedDestination
        do {
            destination = try await context.client.resolve(
                userTarget: "\(endpoint.host)", port: endpoint.port, within: limits.security.handshake)
        } catch {
            throw AgentError(error, at: "\(endpoint)")
        }
        let handshake = try await context.threads.run(deadline: context.deadline) { interrupt throws(AgentError) in
            try interrupt.check()
            return try TLSHandshake.attempt(.init(), with: destination, within: limits.security.handshake)
        }
        guard let handshake, let own = handshake.chain.first else {
            throw AgentError.unreachable("\(endpoint)", reason: "the server supports neither TLS 1.2 nor 1.3")
        }
        return evidence(handshake, own, at: "\(endpoint)", limits)
    }

    private func evidence(
        _ handshake: TLSHandshake, _ own: ServerCertificate, at place: String, _ limits: Limits
    ) -> Evidence {
        let days = (own.validUntil - Int64(Date().timeIntervalSince1970)) / 86_400
        var findings: [Finding] = []
        if !handshake.distrust.isEmpty {
            let reasons = handshake.distrust.joined(separator: "; ")
            let evidence = "\(own.subject), issued by \(own.issuer): \(reasons)"
            findings.append(WebTool.finding(Self.distrusted, at: place, evidence: evidence, limits: limits))
        }
        if (0..<Self.warning).contains(days) {
            let evidence = "\(own.subject), valid until \(Day.text(own.validUntil))"
            findings.append(WebTool.finding(Self.expiring, at: place, evidence: evidence, limits: limits))
        }
        var evidence = Evidence(tool: name, headline: "", coverage: Coverage(examined: 1, seen: 1))
        evidence.setFindings(findings, limit: limits.findingsPerTool)
        evidence.headline = "issued by \(own.issuer), valid until \(Day.text(own.validUntil))"
        evidence.tables = [
            EvidenceTable(
                title: "Certificate chain",
                columns: [.init("For"), .init("Issued by"), .init("Until"), .init("Key"), .init("Signed with")],
                rows: handshake.chain.map { certificate in
                    [
                        certificate.subject, certificate.issuer, Day.text(certificate.validUntil),
                        "\(certificate.keyType), \(certificate.keyBits) bits", certificate.signature,
                    ]
                }, limit: limits.tableRows)
        ]
        return evidence
    }
}
