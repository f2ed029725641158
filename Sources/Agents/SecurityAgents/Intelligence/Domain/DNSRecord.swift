import CResolver
import Egress

/// A record of the domain name system, of the types that this room reads.
struct DNSRecord: Sendable, Hashable {
    /// By the numbers of IANA's registry.
    enum Kind: Int32, Sendable {
        case a = 1
        case ns = 2
        case cname = 5
        case soa = 6
        case mx = 15
        case txt = 16
        case aaaa = 28
        case caa = 257

        var text: String { "\(self)".uppercased() }
    }

    enum Value: Sendable, Hashable {
        case address(IPAddress)
        /// The host name in an NS, CNAME or SOA record.
        case host(String)
        /// The lower preference is tried first.
        case exchange(preference: Int, host: String)
        /// All strings of the record in one, as SPF reads them.
        case text(String)
        /// Who may issue certificates (RFC 8659).
        case authority(isCritical: Bool, tag: String, value: String)
    }

    /// In lower case, without a dot at its end.
    let owner: String
    let kind: Kind
    /// How long others may keep it, in seconds.
    let lifetimeSeconds: Int
    let value: Value

    /// As zone files write it, but without quotes and the dots at the end of names.
    var valueText: String {
        switch value {
        case .address(let address): "\(address)"
        case .host(let name): name
        case .exchange(let preference, let host): "\(preference) \(host.isEmpty ? "." : host)"
        case .text(let text): text
        case .authority(let isCritical, let tag, let value): "\(isCritical ? 128 : 0) \(tag) \(value)"
        }
    }

    var host: String? {
        switch value {
        case .host(let name), .exchange(_, let name): name
        case .address, .text, .authority: nil
        }
    }
}

// MARK: Reading

extension DNSRecord {
    /// The records of an answer, at most `limit`. Malformed ones and those of other types are left out.
    static func all(in answer: [UInt8], limit: Int) -> [DNSRecord] {
        let size = Int32(clamping: answer.count)
        var records: [DNSRecord] = []
        var owner = [UInt8](repeating: 0, count: Int(NS_MAXDNAME))
        var found = amas_dns_record()
        var place: Int32 = 0
        while place < Int32(clamping: limit), amas_dns_read(answer, size, place, &found, &owner, owner.count) {
            place += 1
            let data = answer.dropFirst(Int(found.start)).prefix(Int(found.length))
            guard let kind = Kind(rawValue: found.type), let value = value(kind, data, in: answer) else { continue }
            records.append(
                DNSRecord(owner: text(owner), kind: kind, lifetimeSeconds: Int(found.lifetime), value: value))
        }
        return records
    }

    private static func value(_ kind: Kind, _ data: ArraySlice<UInt8>, in answer: [UInt8]) -> Value? {
        switch kind {
        case .a: data.count == 4 ? .address(.v4(UInt32(truncatingIfNeeded: number(data)))) : nil
        case .aaaa:
            data.count == 16 ? .address(.v6(high: number(data.prefix(8)), low: number(data.suffix(8)))) : nil
        case .ns, .cname, .soa: name(at: data.startIndex, in: answer).map { .host($0) }
        case .mx:
            data.count < 3
                ? nil
                : name(at: data.startIndex + 2, in: answer).map {
                    .exchange(preference: Int(number(data.prefix(2))), host: $0)
                }
        case .txt: .text(strings(data))
        case .caa: authority(data)
        }
    }

    private static func number(_ bytes: ArraySlice<UInt8>) -> UInt64 { bytes.reduce(0) { $0 << 8 | UInt64($1) } }

    private static func name(at place: Int, in answer: [UInt8]) -> String? {
        var name = [UInt8](repeating: 0, count: Int(NS_MAXDNAME))
        let isName = amas_dns_name(answer, Int32(clamping: answer.count), Int32(clamping: place), &name, name.count)
        return isName ? text(name) : nil
    }

    private static func text(_ name: [UInt8]) -> String {
        let text = String(decoding: name.prefix { $0 != 0 }, as: UTF8.self).lowercased()
        return text.hasSuffix(".") ? String(text.dropLast()) : text
    }

    /// Each string stands behind its length.
    private static func strings(_ data: ArraySlice<UInt8>) -> String {
        var (rest, bytes): (ArraySlice<UInt8>, [UInt8]) = (data, [])
        while let length = rest.popFirst() {
            bytes += rest.prefix(Int(length))
            rest = rest.dropFirst(Int(length))
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    private static func authority(_ data: ArraySlice<UInt8>) -> Value? {
        var rest = data
        guard let flags = rest.popFirst(), let length = rest.popFirst(), length > 0, rest.count >= length else {
            return nil
        }
        return .authority(
            isCritical: flags & 128 != 0, tag: String(decoding: rest.prefix(Int(length)), as: UTF8.self).lowercased(),
            value: String(decoding: rest.dropFirst(Int(length)), as: UTF8.self))
    }
}
