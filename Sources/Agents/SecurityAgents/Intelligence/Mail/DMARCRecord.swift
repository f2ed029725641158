import AnalysisKit
import Egress
import TextEncoding

/// What receivers shall do with mail that only claims to come from a domain (RFC 7489).
struct DMARCRecord: Sendable {
    enum Policy: String, Sendable, Comparable {
        case monitor = "none"
        case quarantine, reject

        private var strictness: Int {
            switch self {
            case .monitor: 0
            case .quarantine: 1
            case .reject: 2
            }
        }

        static func < (left: Policy, right: Policy) -> Bool { left.strictness < right.strictness }
    }

    /// Nil where the record has none, or another word.
    private(set) var policy: Policy?
    /// The policy for subdomains. It defaults to the policy of the domain.
    private(set) var subdomainPolicy: Policy?
    /// The share of messages that the policy holds for.
    private(set) var percent = 100
    /// The domains that reports are mailed to.
    private(set) var reportDomains: [String] = []
    /// Parts that receivers cannot use, as written.
    private(set) var faults: [String] = []

    static let mark = "v=dmarc1"

    /// - Parameter text: begins with the mark.
    init(_ text: String) {
        let parts = text.split(separator: ";").map(\.trimmed).filter { !$0.isEmpty }
        if let version = parts.first, version.filter({ $0 != " " }) != "v=DMARC1" { faults.append(version) }
        for part in parts.dropFirst() {
            guard let (name, value) = part.halves(at: "=") else {
                faults.append(part)
                continue
            }
            if !read(name.trimmed.lowercased(), value.trimmed) { faults.append(part) }
        }
        let names = parts.compactMap { $0.halves(at: "=")?.0.trimmed.lowercased() }
        if !names.contains("p") { faults.append("no policy (p=)") }
        subdomainPolicy = subdomainPolicy ?? policy
    }

    /// Returns false for a value that the tag cannot have. Unknown tags are skipped, as receivers do.
    private mutating func read(_ name: String, _ value: String) -> Bool {
        let word = value.lowercased()
        switch name {
        case "p":
            policy = Policy(rawValue: word)
            return policy != nil
        case "sp":
            subdomainPolicy = Policy(rawValue: word)
            return subdomainPolicy != nil
        case "pct":
            guard let share = Int(value), (0...100).contains(share) else { return false }
            percent = share
            return true
        case "adkim", "aspf": return word == "r" || word == "s"
        case "rua", "ruf":
            let addresses = word.split(separator: ",").map(\.trimmed)
            // A size may stand behind an exclamation mark.
            let domains = addresses.compactMap { address -> String? in
                guard address.hasPrefix("mailto:"),
                    let domain = address.halves(at: "@")?.1.prefix(while: { $0 != "!" }),
                    !domain.isEmpty
                else { return nil }
                return String(domain)
            }
            if name == "rua" { reportDomains = domains }
            // Other ways than mail are permitted, and used by nobody.
            return domains.count == addresses.count && !domains.isEmpty
        default: return true
        }
    }
}
