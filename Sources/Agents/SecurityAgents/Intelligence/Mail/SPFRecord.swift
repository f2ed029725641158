import AnalysisKit
import Egress

/// Which servers may send in a domain's name, as its text record has it (RFC 7208).
struct SPFRecord: Sendable {
    /// What a term says of the servers that it names.
    enum Verdict: Character, Sendable {
        case pass = "+"
        case fail = "-"
        case softFail = "~"
        case neutral = "?"
    }

    struct Mechanism: Sendable {
        enum Kind: String, Sendable { case all, include, a, mx, ptr, ip4, ip6, exists }

        var kind: Kind
        var verdict: Verdict
        /// Behind the colon; empty where there is none.
        var value: String
        /// As written.
        var text: String

        /// Receivers ask name servers about it, which they do ten times at most.
        var needsLookup: Bool {
            switch kind {
            case .include, .a, .mx, .ptr, .exists: true
            case .all, .ip4, .ip6: false
            }
        }
    }

    private(set) var mechanisms: [Mechanism] = []
    /// The domain whose record decides where nothing matches.
    private(set) var redirect: String?
    /// Terms that make the whole record void, as written.
    private(set) var faults: [String] = []

    static let mark = "v=spf1"

    /// - Parameter text: begins with the mark.
    init(_ text: String) {
        for term in text.dropFirst(Self.mark.count).split(separator: " ").map(String.init) {
            let name = term.prefix { $0.isLetter || $0.isNumber || "-_.".contains($0) }.lowercased()
            if term.dropFirst(name.count).first == "=" {
                read(modifier: name, term)
            } else if let mechanism = Self.mechanism(term) {
                mechanisms.append(mechanism)
            } else {
                faults.append(term)
            }
        }
    }

    /// Receivers skip modifiers that they do not know, and with them a mechanism that was written with `=`.
    private mutating func read(modifier name: String, _ term: String) {
        if name == "redirect", redirect == nil {
            redirect = String(term.dropFirst(name.count + 1))
        } else if name == "redirect" || Mechanism.Kind(rawValue: name) != nil {
            faults.append(term)
        }
    }

    private static func mechanism(_ term: String) -> Mechanism? {
        let verdict = term.first.flatMap { Verdict(rawValue: $0) }
        let plain = verdict == nil ? term[...] : term.dropFirst()
        let name = plain.prefix { $0 != ":" && $0 != "/" }
        guard let kind = Mechanism.Kind(rawValue: name.lowercased()) else { return nil }
        let rest = plain.dropFirst(name.count)
        let value = String(rest.first == ":" ? rest.dropFirst() : rest)
        let isValid =
            switch kind {
            case .all: rest.isEmpty
            case .include, .exists: !value.isEmpty && !value.contains("/")
            case .ip4: isNetwork(value, bits: 32)
            case .ip6: isNetwork(value, bits: 128)
            case .a, .mx, .ptr: rest != ":"
            }
        return isValid ? Mechanism(kind: kind, verdict: verdict ?? .pass, value: value, text: term) : nil
    }

    private static func isNetwork(_ text: String, bits: Int) -> Bool {
        let (base, length) = text.halves(at: "/") ?? (text, "\(bits)")
        guard let address = IPAddress(base), let length = Int(length), (0...bits).contains(length) else { return false }
        return (address.v6Number == nil) == (bits == 32)
    }
}

extension SPFRecord.Mechanism {
    /// True where it lets in everybody, or a good part of all there is.
    var passesAnybody: Bool {
        guard verdict == .pass else { return false }
        switch kind {
        case .all: return true
        case .ip4, .ip6: return value.halves(at: "/").flatMap { Int($0.1) }.map { $0 < 8 } ?? false
        case .include, .a, .mx, .ptr, .exists: return false
        }
    }

    /// The domain that it names; nil where that depends on the message (`%{i}`) or is the record's own.
    var domain: String? {
        let name = value.prefix { $0 != "/" }.lowercased()
        return name.isEmpty || name.contains("%") ? nil : name.hasSuffix(".") ? String(name.dropLast()) : name
    }
}
