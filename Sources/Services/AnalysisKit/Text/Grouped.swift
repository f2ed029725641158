/// Numbers as people read them, the same in every locale.
public enum Grouped {
    /// `1234567` as `1,234,567`.
    public static func count(_ value: Int) -> String {
        let digits = Array(String(value.magnitude))
        var text = value < 0 ? "-" : ""
        for (position, digit) in digits.enumerated() {
            if position > 0, (digits.count - position).isMultiple(of: 3) { text += "," }
            text.append(digit)
        }
        return text
    }

    /// One digit behind the point: `12.5`.
    public static func tenths(_ value: Double) -> String {
        guard value.isFinite, abs(value) < 1e15 else { return "–" }
        let tenths = Int((value * 10).rounded())
        return "\(tenths < 0 ? "-" : "")\(count(Int(tenths.magnitude) / 10)).\(tenths.magnitude % 10)"
    }

    /// `1 file`, `2 files`.
    public static func many(_ value: Int, _ one: String, _ more: String? = nil) -> String {
        "\(count(value)) \(value == 1 ? one : more ?? one + "s")"
    }
}
