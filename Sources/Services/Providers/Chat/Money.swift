/// An amount in millionths of a US dollar, with six further decimal places. The cost of one token and all sums are exact.
public struct MicroUSD: Sendable, Hashable, Comparable, AdditiveArithmetic, CustomStringConvertible {
    private static let picoPerMicro: Int128 = 1_000_000
    private static let picoPerDollar: UInt128 = 1_000_000_000_000

    /// The amount rounded half up to whole micro-dollars.
    public let amount: Int64
    /// The exact amount minus `amount`, in millionths of a micro-dollar: at least -500,000 and less than 500,000.
    public let remainder: Int64

    public init(_ amount: Int64) {
        self.amount = amount
        remainder = 0
    }

    public init(_ amount: Int64, remainder: Int64) {
        self.init(picodollars: Int128(amount) * Self.picoPerMicro + Int128(remainder))
    }

    /// Saturates instead of trapping, because amounts come from what providers report.
    init(picodollars: Int128) {
        let division = (picodollars + Self.picoPerMicro / 2).quotientAndRemainder(dividingBy: Self.picoPerMicro)
        let rounded = division.remainder < 0 ? division.quotient - 1 : division.quotient
        amount = Int64(clamping: rounded)
        remainder = Int128(amount) == rounded ? Int64(picodollars - rounded * Self.picoPerMicro) : 0
    }

    private var picodollars: Int128 { Int128(amount) * Self.picoPerMicro + Int128(remainder) }

    public static let zero = MicroUSD(0)

    public static func < (left: MicroUSD, right: MicroUSD) -> Bool {
        (left.amount, left.remainder) < (right.amount, right.remainder)
    }

    public static func + (left: MicroUSD, right: MicroUSD) -> MicroUSD {
        MicroUSD(picodollars: left.picodollars + right.picodollars)
    }

    public static func - (left: MicroUSD, right: MicroUSD) -> MicroUSD {
        MicroUSD(picodollars: left.picodollars - right.picodollars)
    }

    /// For display only.
    public var dollars: Double { (Double(amount) * 1e6 + Double(remainder)) / 1e12 }

    /// The exact amount in dollars, without an exponent or trailing zeros.
    public var digits: String {
        let (whole, rest) = picodollars.magnitude.quotientAndRemainder(dividingBy: Self.picoPerDollar)
        let sign = picodollars < 0 ? "-" : ""
        guard rest > 0 else { return sign + String(UInt64(whole)) }
        // The leading 1 preserves the zeros after the decimal point.
        var fraction = UInt64(Self.picoPerDollar + rest)
        while fraction.isMultiple(of: 10) { fraction /= 10 }
        return "\(sign)\(UInt64(whole)).\(String(fraction).dropFirst())"
    }

    /// The same with at least one decimal place.
    var decimal: String { picodollars.magnitude.isMultiple(of: Self.picoPerDollar) ? digits + ".0" : digits }

    public var description: String { remainder == 0 ? "\(amount) µUSD" : "\(digits) USD" }
}
