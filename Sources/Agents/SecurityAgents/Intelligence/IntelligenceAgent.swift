public import AgentRuntime

extension AgentDeclaration {
    /// `intelligence_gathering`: what anybody can learn of a domain and its site from public sources.
    public static func intelligence(sources: DomainSources = DomainSources()) -> AgentDeclaration {
        let client = DNSClient(nameServers: sources.nameServers)
        return AgentDeclaration(
            id: "intelligence_gathering",
            name: "Public intelligence",
            description:
                "Gathers public information about a domain and its site: DNS records, mail spoofing "
                + "protection, registration, certificates, robots.txt and sitemaps, software and services, and "
                + "the link graph.",
            taskTypes: ["intelligence_gathering", "osint_investigation"],
            tools: [
                SiteTool(), DomainRecordsTool(client: client), MailProtectionTool(client: client),
                RegistrationTool(client: client, directory: sources.registries, whois: sources.whois),
                CertificateTool(),
                RobotsTool(), SitemapTool(), LinksTool(),
            ],
            prompt: """
                You are an analyst of open sources. You are given what deterministic tools read from name servers, a \
                registry, certificates and public pages. Say who stands behind the domain and which services it relies \
                on, then what an attacker could use of it, then what is merely untidy. Keep apart what the sources say \
                and what you conclude from it. Rest every statement on the evidence; do not invent names, hosts or \
                versions.
                """,
            target: [.webAddress, .host],
            parameters: [],
            needsOneOf: ["target"])
    }
}
