import AgentRuntime
import AnalysisKit
import Egress
import JSON

/// A name and the zone it stands in, with the way to ask about them. Blocks: for tool threads.
struct ExaminedDomain: Sendable {
    let name: String
    /// Whose records hold for the name where it has none of its own: `example.org` of `www.example.org`.
    let zone: String
    /// False where no zone was found, and `zone` is the name itself.
    let hasZone: Bool
    /// The address records of the name. If it is an alias, those of its target follow.
    let addresses: [DNSRecord]
    /// The name servers know the name, perhaps without an address.
    let exists: Bool
    let limits: Limits
    private let client: DNSClient
    private let policy: EgressPolicy
    private let interrupt: Interrupt

    /// - Throws: `refusedTarget` where the outbound policy keeps the host from being reached: then nobody shall learn
    ///   of its records either. `unreachable` where no name server answers.
    init(
        _ name: String, client: DNSClient, policy: EgressPolicy, limits: Limits, _ interrupt: Interrupt
    ) throws(AgentError) {
        do throws(PolicyDenial) {
            try policy.checkUserHost(.name(name))
        } catch {
            throw .refusedTarget(name, reason: "\(error)")
        }
        (self.name, self.client, self.policy, self.limits, self.interrupt) = (name, client, policy, limits, interrupt)
        try interrupt.check()
        let first = try client.ask(.a, of: name, limits: limits)
        try interrupt.check()
        // Some servers fail at questions that they do not know.
        let second = try? client.ask(.aaaa, of: name, limits: limits)
        let found = first.records + (second?.records ?? []).filter { !first.records.contains($0) }
        addresses = found
        exists = first.nameExists || second?.nameExists ?? false
        if let reason = Self.refusal(of: found, policy) { throw .refusedTarget(name, reason: reason) }
        var zone: String?
        for candidate in DNSClient.lineage(of: name) {
            try interrupt.check()
            // An alias leads to the start of another zone.
            let answer = try? client.ask(.soa, of: candidate, limits: limits)
            guard let answer, answer.records(.soa).contains(where: { $0.owner == candidate }) else { continue }
            zone = candidate
            break
        }
        self.zone = zone ?? name
        hasZone = zone != nil
    }

    func ask(_ kind: DNSRecord.Kind, of name: String) throws(AgentError) -> DNSClient.Answer {
        try interrupt.check()
        return try client.ask(kind, of: name, limits: limits)
    }

    /// The same, but silence is an answer: nil where no name server has any.
    func records(_ kind: DNSRecord.Kind, of name: String) throws(AgentError) -> [DNSRecord]? {
        try interrupt.check()
        return (try? client.ask(kind, of: name, limits: limits))?.records
    }

    private static func refusal(of records: [DNSRecord], _ policy: EgressPolicy) -> String? {
        for record in records {
            guard case .address(let address) = record.value else { continue }
            do throws(PolicyDenial) {
                try policy.check(address, for: .userTarget)
            } catch {
                return "\(error)"
            }
        }
        return nil
    }
}

// MARK: Other hosts

extension ExaminedDomain {
    enum Reachability: Sendable {
        case reachable, withoutAddress
        /// The name only stands for another one.
        case alias(String)
        /// The name servers give no answer at the moment.
        case unknown
    }

    /// Whether a host that a record names can be reached. An address that is not public counts as none.
    func reachability(of host: String) throws(AgentError) -> Reachability {
        for kind in [DNSRecord.Kind.a, .aaaa] {
            guard let found = try records(kind, of: host) else { return .unknown }
            if let alias = found.first(where: { $0.kind == .cname })?.host { return .alias(alias) }
            if !found.isEmpty { return Self.refusal(of: found, policy) == nil ? .reachable : .withoutAddress }
        }
        return .withoutAddress
    }

    /// The text records of a name that begin with a mark, in any case and with a space or a semicolon behind it.
    func texts(of name: String, markedBy mark: String) throws(AgentError) -> [String] {
        try ask(.txt, of: name).records(.txt).compactMap { record in
            guard case .text(let text) = record.value, text.lowercased().hasPrefix(mark) else { return nil }
            let next = text.dropFirst(mark.count).first
            return next == nil || next == " " || next == ";" ? text : nil
        }
    }
}

/// A tool that asks name servers about the target.
protocol DomainTool: Tool {
    var client: DNSClient { get }
    /// Blocks: runs on a tool thread.
    func examine(_ domain: ExaminedDomain) throws(AgentError) -> Evidence
}

extension DomainTool {
    var inputSchema: JSONValue { InvestigatedHost.inputSchema }

    func run(_ arguments: JSONValue, in context: ToolContext) async throws -> Evidence {
        guard let host = try InvestigatedHost(arguments, context.limits).name else { return .nothingToDo(name) }
        let (policy, limits) = (context.client.policy, context.limits)
        return try await context.threads.run(deadline: context.deadline) { interrupt throws(AgentError) in
            try examine(ExaminedDomain(host, client: client, policy: policy, limits: limits, interrupt))
        }
    }
}
