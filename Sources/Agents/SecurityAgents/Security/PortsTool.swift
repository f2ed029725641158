import AgentRuntime
import AnalysisKit
import Egress
import JSON

/// Which services answer on a host, beside the one that the task names. Only on hosts that the outbound policy permits.
struct PortsTool: Tool {
    let name: ToolName = "ports"
    let summary = "Tries TCP connections to well-known ports of databases and administration on the target's host."
    let inputSchema = WebTool.inputSchema

    typealias Service = (port: UInt16, name: String, severity: Severity)

    private let services: [Service]

    init(services: [Service] = Self.innerServices) {
        self.services = services
    }

    /// What should not be reachable by whoever can reach the web site.
    static let innerServices: [Service] = [
        (21, "FTP", .medium), (23, "Telnet", .high), (111, "portmapper", .medium), (445, "SMB", .high),
        (1433, "SQL Server", .high), (1521, "Oracle", .high), (2049, "NFS", .high),
        (2375, "Docker without TLS", .critical),
        (2379, "etcd", .high), (3306, "MySQL", .high), (3389, "Remote Desktop", .high), (5432, "PostgreSQL", .high),
        (5601, "Kibana", .medium), (5900, "VNC", .high), (6379, "Redis", .high), (9200, "Elasticsearch", .high),
        (11211, "Memcached", .high), (27017, "MongoDB", .high),
    ]

    private static let rule = Rule(
        id: "ports.exposed", severity: .high, certainty: .likely, title: "An internal service is reachable",
        description: "Anyone who can reach it can try passwords and known exploits.",
        remediation: "Restrict the port to the hosts that need it; bind the service to an internal network.",
        cwe: "CWE-668")

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        guard let url = try WebTool.address(arguments, context.limits), arguments["scan_ports"]?.boolValue == true
        else {
            return .nothingToDo(name)
        }
        let client = context.client
        let (host, limit) = ("\(url.endpoint.host)", context.limits.security.portConnect)
        var open: [Service] = []
        for service in services where service.port != url.endpoint.port {
            let destination: CheckedDestination
            do {
                destination = try await client.resolve(userTarget: host, port: service.port, within: limit)
            } catch {
                throw AgentError(error, at: host)
            }
            let answers = try await context.threads.run(deadline: context.deadline) { interrupt throws(AgentError) in
                try interrupt.check()
                guard let descriptor = try? destination.connect(within: limit) else { return false }
                _ = OwnedDescriptor(descriptor)
                return true
            }
            if answers { open.append(service) }
        }
        var evidence = Evidence(
            tool: name, headline: "", coverage: Coverage(examined: services.count, seen: services.count))
        evidence.setFindings(
            open.map { service in
                var rule = Self.rule
                rule.severity = service.severity
                return WebTool.finding(
                    rule, at: "\(host):\(service.port)",
                    evidence: "\(service.name): a connection to port \(service.port) succeeded",
                    limits: context.limits)
            }, limit: context.limits.findingsPerTool)
        evidence.headline =
            open.isEmpty
            ? "no internal service is reachable" : "\(Grouped.many(open.count, "internal service")) reachable"
        return evidence
    }
}
