import FoundationEssentials
import Glibc

/// What the text of one field says.
public enum DataText {
    /// `12`, `-1.5e3`, `1,234,567.8`.
    public static func number(_ text: String) -> Double? {
        guard let first = text.utf8.first, Ascii.isDigit(first) || [43, 45, 46].contains(first) else { return nil }
        let isPlain = text.utf8.allSatisfy { Ascii.isDigit($0) || [43, 44, 45, 46, 69, 101].contains($0) }
        guard isPlain else { return nil }
        guard text.contains(",") else { return finite(text) }
        let unsigned = text.drop { $0 == "+" || $0 == "-" }
        let whole = unsigned.prefix { $0 != "." }
        let groups = whole.split(separator: ",", omittingEmptySubsequences: false)
        // Only thousands before the point are grouped, and what begins with a zero has none.
        guard !unsigned.dropFirst(whole.count).contains(","), (1...3).contains(groups[0].count), groups[0].first != "0",
            groups.dropFirst().allSatisfy({ $0.count == 3 && $0.utf8.allSatisfy(Ascii.isDigit) })
        else { return nil }
        return finite(text.replacing(",", with: ""))
    }

    /// Nil for what is greater than any number here: nothing can be reckoned with it.
    private static func finite(_ text: String) -> Double? { Double(text).flatMap { $0.isFinite ? $0 : nil } }

    /// A day or a moment of ISO 8601, in seconds since 1970.
    public static func seconds(_ text: String) -> Double? {
        let bytes = text.utf8
        guard bytes.count >= 10, bytes.prefix(4).allSatisfy(Ascii.isDigit), bytes.dropFirst(4).first == 45 else {
            return nil
        }
        if bytes.count == 10 {
            return try? Date(text, strategy: Date.ISO8601FormatStyle().year().month().day()).timeIntervalSince1970
        }
        // A space between day and time is as good as the T, and no zone means UTC.
        var moment = text.replacing(" ", with: "T", maxReplacements: 1)
        let time = moment.dropFirst(11)
        if !time.contains("Z"), !time.contains("+"), !time.contains("-") { moment += "Z" }
        let style = Date.ISO8601FormatStyle(includingFractionalSeconds: moment.contains("."))
        return try? Date(moment, strategy: style).timeIntervalSince1970
    }
}

/// Numbers with as many digits as say something.
public enum Significant {
    /// Four significant digits, whole numbers up to a million in full: `1,234`, `0.01234`, `1.235e+09`.
    public static func text(_ value: Double) -> String {
        guard value.isFinite else { return "–" }
        if value == 0 { return "0" }
        if value == value.rounded(), abs(value) < 1e9 { return Grouped.count(Int(value)) }
        let magnitude = Int(log10(abs(value)).rounded(.down))
        guard (-5..<9).contains(magnitude) else { return "\(rounded(value / power(magnitude), 3))e\(magnitude)" }
        let digits = max(0, 3 - magnitude)
        return digits == 0 ? Grouped.count(Int(value.rounded())) : "\(rounded(value, digits))"
    }

    public static func rounded(_ value: Double, _ digits: Int) -> Double {
        (value * power(digits)).rounded() / power(digits)
    }

    private static func power(_ exponent: Int) -> Double { pow(10, Double(exponent)) }
}
