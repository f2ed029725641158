/// What a byte of text can be part of.
struct ByteClass: OptionSet, Sendable {
    let rawValue: UInt8

    static let digit = ByteClass(rawValue: 1)
    static let lowercase = ByteClass(rawValue: 2)
    static let uppercase = ByteClass(rawValue: 4)
    /// `a` to `f` in either case.
    static let hexLetter = ByteClass(rawValue: 8)
    /// What the local part of an email address has beside letters and digits.
    static let localSign = ByteClass(rawValue: 16)
    /// White space and control characters.
    static let space = ByteClass(rawValue: 32)
    /// The scanner looks closer where one of these is: some finding has it in its first bytes.
    static let trigger = ByteClass(rawValue: 64)

    /// The bytes of Latin letters with accents. Other signs share some of them, which does no harm where words are
    /// looked up.
    static let accented = ByteClass(rawValue: 128)

    static let letter: ByteClass = [.lowercase, .uppercase]
    static let alphanumeric: ByteClass = [.letter, .digit]
    static let hexadecimal: ByteClass = [.digit, .hexLetter]

    static let word: ByteClass = [.letter, .accented]

    /// By byte.
    static let table: [ByteClass] = (0...255).map { value in
        let byte = UInt8(value)
        var classes: ByteClass = []
        switch byte {
        case 0...32, 127: classes = .space
        case UInt8(ascii: "0")...UInt8(ascii: "9"): classes = [.digit, .trigger]
        case UInt8(ascii: "A")...UInt8(ascii: "Z"): classes = .uppercase
        case UInt8(ascii: "a")...UInt8(ascii: "z"): classes = .lowercase
        case UInt8(ascii: "@"), UInt8(ascii: ":"): classes = .trigger
        case UInt8(ascii: "%"): classes = [.localSign, .trigger]
        case UInt8(ascii: "."), UInt8(ascii: "_"), UInt8(ascii: "+"), UInt8(ascii: "-"), UInt8(ascii: "'"):
            classes = .localSign
        case 0x80...0xBF, 0xC3: classes = .accented
        default: break
        }
        if !classes.isDisjoint(with: .letter), byte | 32 <= UInt8(ascii: "f") { classes.insert(.hexLetter) }
        if SecretPrefixes.shared.isTrigger(byte) { classes.insert(.trigger) }
        return classes
    }
}
