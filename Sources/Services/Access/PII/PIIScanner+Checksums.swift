import Digests

// What has a checksum of its own: bank accounts and addresses of currencies.
extension PIIScanner {
    // MARK: IBAN

    /// Of each country's account numbers (ISO 13616).
    private static let ibanLengths: [UInt16: Int] = {
        let registry = """
            AD24 AE23 AL28 AT20 AZ28 BA20 BE16 BG22 BH22 BI27 BR29 BY28 CH21 CR22 CY28 CZ24 DE22 DJ27 DK18 DO28 EE20 EG29 ES24 FI18 \
            FK18 FO18 FR27 GB22 GE22 GI23 GL18 GR27 GT28 HN28 HR21 HU28 IE22 IL23 IQ23 IS26 IT27 JO30 KW30 KZ20 LB28 LC32 LI21 LT20 \
            LU20 LV21 LY25 MC27 MD24 ME22 MK19 MN20 MR27 MT31 MU30 NI28 NL18 NO15 OM23 PK24 PL28 PS29 PT25 QA29 RO24 RS22 RU33 SA24 \
            SC31 SD18 SE24 SI19 SK24 SM27 SO23 ST25 SV28 TL23 TN24 TR26 UA29 VA22 VG24 XK20 YE30
            """
        var lengths: [UInt16: Int] = [:]
        for entry in registry.utf8.split(separator: UInt8(ascii: " ")) {
            let bytes = Array(entry)
            lengths[UInt16(bytes[0]) << 8 | UInt16(bytes[1])] = Int(bytes[2] & 15) * 10 + Int(bytes[3] & 15)
        }
        return lengths
    }()

    /// Nil if it has not the form. What has the form and a wrong checksum is nothing else either.
    func iban(_ start: Int, _ end: Int) -> Step? {
        guard isAny(start + 3, of: .digit),
            let length = Self.ibanLengths[UInt16(bytes[start] & 0xDF) << 8 | UInt16(bytes[start + 1] & 0xDF)]
        else { return nil }
        // In one piece, or in groups of four.
        let isGrouped = end - start == 4
        guard isGrouped || end - start == length else { return nil }
        var (place, count, remainder) = (start + 4, 4, 0)
        while count < length {
            if isGrouped, count % 4 == 0 {
                guard let next = behind(UInt8(ascii: " "), at: place) ?? behind(UInt8(ascii: "-"), at: place) else {
                    return nil
                }
                place = next
            }
            guard isAny(place, of: .alphanumeric) else { return nil }
            remainder = Self.append(self[place], to: remainder)
            (place, count) = (place + 1, count + 1)
        }
        guard !isAny(place, of: .alphanumeric) else { return nil }
        for index in start..<start + 4 { remainder = Self.append(bytes[index], to: remainder) }
        return remainder == 1 ? Step(.iban, start, place, score: 1) : Step(next: place)
    }

    /// Letters count from 10 (ISO 7064, modulus 97).
    private static func append(_ byte: UInt8, to remainder: Int) -> Int {
        byte <= UInt8(ascii: "9") ? (remainder * 10 + Int(byte & 15)) % 97 : (remainder * 100 + Int(byte & 31) + 9) % 97
    }

    // MARK: Currencies

    /// How sure it is that a word is an address of a currency; nil if it is none.
    func cryptoScore(_ start: Int, _ end: Int) -> Double? {
        switch end - start {
        case 42 where bytes[start] == UInt8(ascii: "0") && bytes[start + 1] == UInt8(ascii: "x"):
            // Ethereum's has a checksum only in the case of its letters, and only sometimes.
            return self.end(of: .hexadecimal, from: start + 2, limit: 40) == end ? 0.7 : nil
        case 26...35:
            if isBase58Address(start..<end) { return 1 }
        default: break
        }
        return isBech32Address(start..<end) ? 1 : nil
    }

    /// A version, 20 bytes, and 4 of their double SHA-256.
    private func isBase58Address(_ range: Range<Int>) -> Bool {
        // Bitcoin, Litecoin, Dash, Dogecoin, Tron
        switch bytes[range.lowerBound] {
        case UInt8(ascii: "1"), UInt8(ascii: "3"), UInt8(ascii: "L"), UInt8(ascii: "M"), UInt8(ascii: "X"),
            UInt8(ascii: "D"), UInt8(ascii: "T"):
            break
        default: return false
        }
        // 25 bytes: a number in 32-bit digits, the highest last.
        var number = [UInt64](repeating: 0, count: 7)
        for place in range {
            let digit = Self.base58Digits[Int(bytes[place])]
            guard digit >= 0 else { return false }
            var carry = UInt64(digit)
            for index in number.indices {
                carry += number[index] * 58
                number[index] = carry & 0xFFFF_FFFF
                carry >>= 32
            }
        }
        guard [0x00, 0x05, 0x30, 0x32, 0x4C, 0x1E, 0x41].contains(number[6]) else { return false }
        let decoded = (0..<25).reversed().map { UInt8(truncatingIfNeeded: number[$0 / 4] >> (UInt64($0) % 4 * 8)) }
        return Digest.sha256(Digest.sha256(Array(decoded[..<21])))[..<4] == decoded[21...]
    }

    private static let base58Digits = digits("123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz")
    private static let bech32Digits = digits("qpzry9x8gf2tvdw0s3jn54khce6mua7l")

    /// By byte; -1 for what is no digit.
    private static func digits(_ alphabet: String) -> [Int8] {
        var table = [Int8](repeating: -1, count: 256)
        for (value, byte) in alphabet.utf8.enumerated() { table[Int(byte)] = Int8(value) }
        return table
    }

    /// BIP 173 and BIP 350, of Bitcoin and Litecoin.
    private func isBech32Address(_ range: Range<Int>) -> Bool {
        let start = range.lowerBound
        let isSmall = wasAny(start, of: .lowercase)
        let prefix = (bytes[start] | 32, bytes[start + 1] | 32, bytes[start + 2] | 32)
        let length: Int
        switch prefix {
        case (UInt8(ascii: "b"), UInt8(ascii: "c"), UInt8(ascii: "1")),
            (UInt8(ascii: "t"), UInt8(ascii: "b"), UInt8(ascii: "1")):
            length = 2
        case (UInt8(ascii: "l"), UInt8(ascii: "t"), UInt8(ascii: "c")) where bytes[start + 3] == UInt8(ascii: "1"):
            length = 3
        default: return false
        }
        var checksum: UInt32 = 1
        func append(_ value: UInt8) {
            let top = checksum >> 25
            checksum = (checksum & 0x1FF_FFFF) << 5 ^ UInt32(value)
            for (bit, term) in [0x3B6A_57B2, 0x2650_8E6D, 0x1EA1_19FA, 0x3D42_33DD, 0x2A14_62B3].enumerated()
            where top >> UInt32(bit) & 1 == 1 { checksum ^= UInt32(term) }
        }
        for place in start..<start + length { append((bytes[place] | 32) >> 5) }
        append(0)
        for place in start..<start + length { append(bytes[place] & 31) }
        for place in start + length + 1..<range.upperBound {
            // Small and capital letters are not mixed.
            if wasAny(place, of: isSmall ? .uppercase : .lowercase) { return false }
            let digit = Self.bech32Digits[Int(bytes[place] | 32)]
            guard digit >= 0 else { return false }
            append(UInt8(digit))
        }
        return checksum == 1 || checksum == 0x2BC8_30A3
    }
}
