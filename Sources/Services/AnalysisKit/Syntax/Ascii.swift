/// The bytes that the scanners of this room look for.
public enum Ascii {
    public static let tab: UInt8 = 9
    public static let newline: UInt8 = 10
    public static let carriageReturn: UInt8 = 13
    public static let space: UInt8 = 32
    public static let quote: UInt8 = 34
    public static let hash: UInt8 = 35
    public static let dollar: UInt8 = 36
    public static let apostrophe: UInt8 = 39
    public static let openParenthesis: UInt8 = 40
    public static let closeParenthesis: UInt8 = 41
    public static let star: UInt8 = 42
    public static let slash: UInt8 = 47
    public static let openBracket: UInt8 = 91
    public static let backslash: UInt8 = 92
    public static let closeBracket: UInt8 = 93
    public static let backtick: UInt8 = 96
    public static let openBrace: UInt8 = 123
    public static let closeBrace: UInt8 = 125

    @inline(__always)
    public static func isSpace(_ byte: UInt8) -> Bool { byte == 32 || (byte >= 9 && byte <= 13) }

    @inline(__always)
    public static func isDigit(_ byte: UInt8) -> Bool { byte &- 48 < 10 }

    @inline(__always)
    public static func isLetter(_ byte: UInt8) -> Bool { (byte | 32) &- 97 < 26 }

    /// Punctuation, in the sense of Markdown: what a backslash can escape.
    @inline(__always)
    public static func isSign(_ byte: UInt8) -> Bool { byte > 32 && byte < 127 && !isLetter(byte) && !isDigit(byte) }

    /// A byte that can begin a name; every byte of a character beyond ASCII counts as a letter.
    @inline(__always)
    public static func isNameStart(_ byte: UInt8) -> Bool { isLetter(byte) || byte == 95 || byte >= 128 }

    @inline(__always)
    public static func isName(_ byte: UInt8) -> Bool { isNameStart(byte) || isDigit(byte) }

    @inline(__always)
    public static func lowercased(_ byte: UInt8) -> UInt8 { byte &- 65 < 26 ? byte | 32 : byte }
}
