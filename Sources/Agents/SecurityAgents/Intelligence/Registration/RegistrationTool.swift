import AgentRuntime
import AnalysisKit
import Egress
import FoundationEssentials
import JSON
import TextEncoding

/// Who registered a domain where, and whether it stays that way.
struct RegistrationTool: Tool {
    let name: ToolName = "registration"
    let summary =
        "Queries a domain's registry for its registrar, dates, status and name servers, by RDAP with WHOIS as fallback."
    let inputSchema = InvestigatedHost.inputSchema
    let client: DNSClient
    /// The URL of the list of RDAP servers.
    let directory: String
    /// Knows the other servers, which listen on the same port.
    let whois: WHOISServer

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        guard let host = try InvestigatedHost(arguments, context.limits).name, host.contains(".") else {
            return .nothingToDo(name)
        }
        let (client, policy, limits) = (client, context.client.policy, context.limits)
        // A domain that has expired may be gone from the name servers, and is most worth asking about.
        var (zone, servers): (String, [String]) = (host, [])
        do throws(AgentError) {
            (zone, servers) = try await context.threads.run(deadline: context.deadline) {
                interrupt throws(AgentError) -> (String, [String]) in
                let domain = try ExaminedDomain(host, client: client, policy: policy, limits: limits, interrupt)
                let records = try domain.records(.ns, of: domain.zone) ?? []
                return (domain.zone, records.filter { $0.kind == .ns }.compactMap(\.host).sorted())
            }
        } catch {
            guard case .unreachable = error else { throw error }
        }
        guard let (registration, source) = try await look(up: zone, in: context) else {
            throw AgentError.unreachable(host, reason: "neither RDAP nor WHOIS returned a registration")
        }
        return evidence(registration, from: source, servers: zone == registration.domain ? servers : [], limits)
    }

    // MARK: Looking up

    private func look(
        up zone: String, in context: ToolContext
    ) async throws(AgentError) -> (registration: DomainRegistration, source: String)? {
        if let found = try await askRDAP(zone, in: context) { return (found, "RDAP") }
        return try await askWHOIS(zone, in: context).map { ($0, "WHOIS") }
    }

    /// Nil where no server answers for the domain, or with nothing of use.
    private func askRDAP(_ zone: String, in context: ToolContext) async throws(AgentError) -> DomainRegistration? {
        do throws(AgentError) {
            guard let address = try? EgressURL(directory) else { return nil }
            let page = try await context.fetch(address)
            let servers = try await context.threads.run(deadline: context.deadline) { _ throws(AgentError) in
                RDAPDirectory(page)
            }
            // A zone may lie below the name that was registered.
            for candidate in DNSClient.lineage(of: zone) {
                guard let url = servers?.query(for: candidate) else { return nil }
                var request = WebRequest(url)
                request.headers = [HTTPHeader("Accept", "application/rdap+json")]
                let answer = try await context.fetch(request)
                if answer.status == 200 {
                    return try await context.threads.run(deadline: context.deadline) { _ throws(AgentError) in
                        (try? AgentJSON.decode(JSONValue.self, from: answer.body)).flatMap {
                            DomainRegistration(rdap: $0)
                        }
                    }
                }
                guard answer.status == 404 || answer.status == 400 else { return nil }
            }
        } catch {
            if error.endsRun { throw error }
        }
        return nil
    }

    private func askWHOIS(_ zone: String, in context: ToolContext) async throws(AgentError) -> DomainRegistration? {
        let top = zone.split(separator: ".").last.map(String.init) ?? zone
        let referral = try await whois.ask(top, in: context).split(whereSeparator: \.isNewline)
            .compactMap { $0.halves(at: ":") }.first { $0.0.trimmed.lowercased() == "whois" }
        guard let host = referral?.1.trimmed, !host.isEmpty else { return nil }
        let server = WHOISServer(host: host, port: whois.port)
        for candidate in DNSClient.lineage(of: zone) {
            let answer = try await server.ask(candidate, in: context)
            if let registration = DomainRegistration(whois: answer, domain: candidate) { return registration }
        }
        return nil
    }

    // MARK: Judging

    private func evidence(
        _ registration: DomainRegistration, from source: String, servers: [String], _ limits: Limits
    ) -> Evidence {
        let now = Int64(Date().timeIntervalSince1970)
        let problems = RegistrationRules.problems(of: registration, servers: servers, now: now)
        var evidence = Evidence(tool: name, headline: "", coverage: Coverage(examined: 1, seen: 1))
        evidence.setFindings(
            problems.map { WebTool.finding($0.rule, at: registration.domain, evidence: $0.evidence, limits: limits) },
            limit: limits.findingsPerTool)
        let end = registration.expiresAt.map { ", until \(Day.text($0))" } ?? ""
        evidence.headline =
            "\(registration.domain) is registered with \(registration.registrar ?? "an unnamed registrar")\(end)"
        func day(_ moment: Int64?) -> String { moment.map(Day.text) ?? "not stated" }
        evidence.tables = [
            EvidenceTable(
                title: "Registration", columns: [.init("What"), .init("According to \(source)")],
                rows: [
                    ["Domain", registration.domain], ["Registrar", registration.registrar ?? "not stated"],
                    ["Registered", day(registration.registeredAt)], ["Changed", day(registration.changedAt)],
                    ["Expires", day(registration.expiresAt)],
                    ["Status", registration.statuses.joined(separator: ", ").shortened(toBytes: 200)],
                    ["Name servers", registration.nameServers.joined(separator: ", ").shortened(toBytes: 200)],
                    ["DNSSEC", registration.isSigned.map { $0 ? "signed" : "not signed" } ?? "not stated"],
                ], limit: limits.tableRows)
        ]
        return evidence
    }
}
