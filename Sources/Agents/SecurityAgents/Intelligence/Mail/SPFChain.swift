import AnalysisKit

/// An SPF record with all that it includes, as receivers follow it. Blocks: for tool threads.
struct SPFChain {
    /// How often a receiver has to ask name servers if nothing matches before.
    private(set) var lookups = 0
    /// Terms whose domain has no record that can be read, which makes the whole record void; with the reason.
    private(set) var broken: [String] = []
    private let domain: ExaminedDomain
    /// What each domain's record adds to the look-ups.
    private var costs: [String: Int]

    /// After which receivers give up (RFC 7208, section 4.6.4).
    static let permittedLookups = 10

    init(_ record: SPFRecord, of name: String, in domain: ExaminedDomain) throws(AgentError) {
        self.domain = domain
        costs = [name: Self.permittedLookups]
        try follow(record)
    }

    private mutating func follow(_ record: SPFRecord) throws(AgentError) {
        for mechanism in record.mechanisms {
            // What stands behind is never reached.
            if mechanism.kind == .all { return }
            guard mechanism.needsLookup else { continue }
            lookups += 1
            if mechanism.kind == .include, let name = mechanism.domain { try follow(name, by: mechanism.text) }
        }
        if let name = record.redirect {
            lookups += 1
            if !name.contains("%") { try follow(name.lowercased(), by: "redirect=\(name)") }
        }
    }

    private mutating func follow(_ name: String, by term: String) throws(AgentError) {
        guard lookups <= domain.limits.security.spfLookups else { return }
        if let cost = costs[name] {
            lookups += cost
            return
        }
        // Met again before it has been followed to its end, it never ends.
        costs[name] = Self.permittedLookups
        let before = lookups
        defer { costs[name] = lookups - before }
        do throws(AgentError) {
            let records = try domain.texts(of: name, markedBy: SPFRecord.mark)
            guard let text = records.first, records.count == 1 else {
                broken.append(
                    "\(term): \(records.isEmpty ? "no SPF record there" : "\(records.count) SPF records there")")
                return
            }
            let record = SPFRecord(text)
            if let fault = record.faults.first { broken.append("\(term): '\(fault)' cannot be understood") }
            try follow(record)
        } catch {
            // Silence may pass by tomorrow.
            if error.endsRun { throw error }
        }
    }
}
