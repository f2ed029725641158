// Where people and machines are reached: email, IP, MAC.
extension PIIScanner {
    /// RFC 5321: of the part before the `@`, and of the domain.
    private static let localBytes = 64
    private static let domainBytes = 253

    /// An email address, or the password of a URL.
    /// - Parameters:
    ///   - at: the `@`, or the `%40` that stands for it.
    ///   - domain: where the domain begins.
    func address(at: Int, behind domain: Int) -> Step {
        var start = at
        while start > 0, at - start < Self.localBytes {
            if wasAny(start - 1, of: [.alphanumeric, .localSign]) {
                start -= 1
            } else if start > 1, bytes[start - 1] & 0xC0 == 0x80, Self.isLetterLead(bytes[start - 2]) {
                start -= 2
            } else {
                break
            }
        }
        if start > 0, !wasAny(start - 1, of: .space), let step = urlPassword(at: at) { return step }
        while start < at, wasAny(start, of: .localSign), bytes[start] != UInt8(ascii: "_") { start += 1 }
        guard start < at, passed(at - 1) != UInt8(ascii: "."), let end = domainEnd(domain) else {
            return Step(next: domain)
        }
        // The user of every repository that is reached by SSH.
        let isRepository =
            at - start == 3 && bytes[start] == UInt8(ascii: "g") && bytes[start + 1] == UInt8(ascii: "i")
            && bytes[start + 2] == UInt8(ascii: "t")
        return isRepository ? Step(next: end) : Step(.email, start, end, score: 0.8)
    }

    /// The first of the two bytes of `ß` to `ÿ`, Greek and Cyrillic letters. The signs of Latin-1 have another.
    private static func isLetterLead(_ byte: UInt8) -> Bool { (0xC3...0xDF).contains(byte) }

    /// The end of a domain with a top level that can be one.
    private func domainEnd(_ start: Int) -> Int? {
        var end = start
        var lastDot: Int?
        while end - start < Self.domainBytes {
            let byte = self[end]
            if isAny(end, of: .alphanumeric) {
                end += 1
            } else if byte == UInt8(ascii: "-") || byte == UInt8(ascii: ".") {
                // A sign at the end belongs to the sentence.
                let next = self[end + 1]
                guard end > start,
                    isAny(end + 1, of: .alphanumeric) || Self.isLetterLead(next)
                        || (next == UInt8(ascii: "-") && byte == next)
                else { break }
                if byte == UInt8(ascii: ".") { lastDot = end }
                end += 1
            } else if Self.isLetterLead(byte), self[end + 1] & 0xC0 == 0x80 {
                end += 2
            } else {
                break
            }
        }
        guard let lastDot else { return nil }
        let top = lastDot + 1..<end
        guard top.count >= 2, !isAny(top.lowerBound, of: .digit), !isFileSuffix(top) else { return nil }
        let isPunycode = matches("xn--", at: top.lowerBound)
        for place in top where !isPunycode {
            if isAny(place, of: .digit) || self[place] == UInt8(ascii: "-") { return nil }
        }
        return end
    }

    /// The password in `://user:password@`.
    private func urlPassword(at: Int) -> Step? {
        var (start, colon) = (at, at)
        while start > 0, at - start < Self.longestReachBytes {
            switch bytes[start - 1] {
            case UInt8(ascii: ":"): colon = start - 1
            case UInt8(ascii: "/"):
                guard colon > start, colon < at - 1, passed(start - 2) == UInt8(ascii: "/"),
                    passed(start - 3) == UInt8(ascii: ":")
                else { return nil }
                // `$PASSWORD`, `{password}`, `<password>`, `***`
                switch bytes[colon + 1] {
                case UInt8(ascii: "$"), UInt8(ascii: "{"), UInt8(ascii: "<"), UInt8(ascii: "*"):
                    return Step(next: at + 1)
                default: return Step(.urlPassword, colon + 1, at, score: 0.8, next: at + 1)
                }
            case 0...32, UInt8(ascii: "@"), UInt8(ascii: "\""), UInt8(ascii: "'"), UInt8(ascii: "<"): return nil
            default: break
            }
            start -= 1
        }
        return nil
    }

    // MARK: IPv4

    /// Nil if it is no address and may be something else.
    func ipv4(_ start: Int, _ firstEnd: Int) -> Step? {
        guard passed(start - 1) != UInt8(ascii: "."), let (number, end) = ipv4Number(start) else { return nil }
        let next = self[end]
        // `1.2.3.4.5` is an object identifier, `1.2.3.4-rc1` a version.
        let goesOn =
            (next == UInt8(ascii: ".") && isAny(end + 1, of: .digit)) || next == UInt8(ascii: "_")
            || (next == UInt8(ascii: "-") && isAny(end + 1, of: .letter))
        guard !goesOn, !isProductVersion(start), context(before: start) != .version else { return Step(next: end) }
        return Step(.ipAddress, start, end, score: Self.isOfSomebody(ipv4: number) ? 0.6 : 0.3)
    }

    private func ipv4Number(_ start: Int) -> (UInt32, end: Int)? {
        var (number, place) = (UInt32(0), start)
        for part in 0..<4 {
            if part > 0 {
                guard self[place] == UInt8(ascii: ".") else { return nil }
                place += 1
            }
            let end = end(of: .digit, from: place, limit: 4)
            guard (1...3).contains(end - place), end - place == 1 || self[place] != UInt8(ascii: "0") else {
                return nil
            }
            let value = (place..<end).reduce(0) { $0 * 10 + UInt32(self[$1] & 15) }
            guard value < 256 else { return nil }
            (number, place) = (number << 8 | value, end)
        }
        return isAny(place, of: .alphanumeric) ? nil : (number, place)
    }

    /// `Chrome/1.2.3.4`; a host before its address is written small.
    private func isProductVersion(_ start: Int) -> Bool {
        guard passed(start - 1) == UInt8(ascii: "/") else { return false }
        var first = start - 1
        while start - first < 32, wasAny(first - 1, of: .alphanumeric) { first -= 1 }
        return wasAny(first, of: .uppercase)
    }

    /// Not of a private network, this machine, or everybody.
    private static func isOfSomebody(ipv4 address: UInt32) -> Bool {
        switch (address >> 24, address >> 16 & 255) {
        case (0, _), (10, _), (127, _), (224..., _), (172, 16...31), (192, 168), (169, 254), (100, 64...127): false
        default: true
        }
    }

    // MARK: Hexadecimal groups

    /// A MAC address or an IPv6 address, at the first sign between its groups.
    func hexadecimalGroups(at place: Int) -> Step {
        let sign = bytes[place]
        guard isAny(place + 1, of: .hexadecimal) || (sign == UInt8(ascii: ":") && self[place + 1] == sign) else {
            return Step(next: place + 1)
        }
        var start = place
        while place - start < 5, wasAny(start - 1, of: .hexadecimal) { start -= 1 }
        let before = passed(start - 1)
        guard place - start < 5, !wasAny(start - 1, of: .alphanumeric), before != sign, before != UInt8(ascii: ".")
        else {
            return Step(next: place + 1)
        }
        if place - start == 2, let step = mac(start, sign) { return step }
        return (sign == UInt8(ascii: ":") ? ipv6(start) : nil) ?? Step(next: place + 1)
    }

    private func mac(_ start: Int, _ sign: UInt8) -> Step? {
        var place = start
        var isSame = true
        for group in 0..<6 {
            if group > 0 {
                guard self[place] == sign else { return nil }
                place += 1
            }
            guard isAny(place, of: .hexadecimal), isAny(place + 1, of: .hexadecimal) else { return nil }
            isSame = isSame && self[place] == self[start] && self[place + 1] == self[start]
            place += 2
        }
        guard !isAny(place, of: .alphanumeric), self[place] != sign else { return nil }
        return Step(.macAddress, start, place, score: isSame ? 0.3 : 0.7)
    }

    /// RFC 4291: eight groups, or fewer with one `::`; the last two may be written as an IPv4 address.
    private func ipv6(_ start: Int) -> Step? {
        var (groups, place) = (0, start)
        var (isShortened, hasNumber, hasLongGroup) = (false, false, false)
        var mapped: UInt32?
        while true {
            let end = end(of: .hexadecimal, from: place, limit: 5)
            guard end - place < 5, groups < 8 || end == place else { return nil }
            if end > place, groups > 0, self[end] == UInt8(ascii: "."), let (number, last) = ipv4Number(place) {
                (mapped, groups, place) = (number, groups + 2, last)
                break
            }
            if end > place { groups += 1 }
            for digit in place..<end where isAny(digit, of: .digit) { hasNumber = true }
            hasLongGroup = hasLongGroup || end - place > 2
            place = end
            guard self[place] == UInt8(ascii: ":") else { break }
            if self[place + 1] == UInt8(ascii: ":") {
                guard !isShortened else { return nil }
                (isShortened, place) = (true, place + 2)
                if !isAny(place, of: .hexadecimal) { break }
            } else {
                guard isAny(place + 1, of: .hexadecimal) else { break }
                place += 1
            }
        }
        // Eight pairs are the name of a device.
        guard isShortened ? groups < 8 : groups == 8 && (hasLongGroup || mapped != nil), hasNumber || mapped != nil,
            !isAny(place, of: .alphanumeric)
        else { return nil }
        // Addresses of the internet begin with 2 or 3, in four digits. Networks end with `::`.
        let isPublic =
            end(of: .hexadecimal, from: start, limit: 4) == start + 4 && self[start] & 0xFE == UInt8(ascii: "2")
            && passed(place - 1) != UInt8(ascii: ":")
        let isOfSomebody = mapped.map(Self.isOfSomebody) ?? isPublic
        return Step(.ipAddress, start, place, score: isOfSomebody ? 0.6 : 0.3)
    }
}
