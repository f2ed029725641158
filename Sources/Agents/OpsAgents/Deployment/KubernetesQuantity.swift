import AnalysisKit

/// An amount as Kubernetes writes it: `100m`, `0.5`, `512Mi`, `1e3`.
enum KubernetesQuantity {
    private static let units: [String: Double] = [
        "n": 1e-9, "u": 1e-6, "m": 1e-3, "": 1, "k": 1e3, "M": 1e6, "G": 1e9, "T": 1e12, "P": 1e15, "E": 1e18,
        "Ki": 1_024, "Mi": 1_048_576, "Gi": 1_073_741_824, "Ti": 1_099_511_627_776, "Pi": 1_125_899_906_842_624,
        "Ei": 1_152_921_504_606_846_976,
    ]

    /// In processors or bytes; nil for what Kubernetes refuses, such as `512MB`.
    static func value(_ text: String) -> Double? {
        if text.utf8.allSatisfy({ Ascii.isDigit($0) || [43, 45, 46, 69, 101].contains($0) }), let number = Double(text)
        {
            return number.isFinite ? number : nil
        }
        let digits = text.prefix { $0.isASCII && ($0.isNumber || $0 == "." || $0 == "+" || $0 == "-") }
        guard let number = Double(digits), let unit = units[String(text.dropFirst(digits.count))] else { return nil }
        return number * unit
    }
}
