import AnalysisKit
import Glibc

/// Base scores of CVSS 3.0 and 3.1 vectors.
enum CVSS {
    /// Nil for an incomplete vector or one of another version.
    static func baseScore(_ vector: String) -> Double? {
        guard vector.hasPrefix("CVSS:3.") else { return nil }
        let metrics = Dictionary(
            vector.split(separator: "/").compactMap { $0.halves(at: ":") }, uniquingKeysWith: { first, _ in first })
        func weight(_ metric: String, _ weights: [String: Double]) -> Double? {
            metrics[metric].flatMap { weights[$0] }
        }
        let isChanged = metrics["S"] == "C"
        let impacts = ["C", "I", "A"].compactMap { weight($0, ["H": 0.56, "L": 0.22, "N": 0]) }
        let factors = [
            weight("AV", ["N": 0.85, "A": 0.62, "L": 0.55, "P": 0.2]), weight("AC", ["L": 0.77, "H": 0.44]),
            weight("PR", ["N": 0.85, "L": isChanged ? 0.68 : 0.62, "H": isChanged ? 0.5 : 0.27]),
            weight("UI", ["N": 0.85, "R": 0.62]),
        ].compactMap { $0 }
        guard impacts.count == 3, factors.count == 4, isChanged || metrics["S"] == "U" else { return nil }
        let base: Double = 1 - impacts.reduce(1) { $0 * (1 - $1) }
        let impact: Double = isChanged ? 7.52 * (base - 0.029) - 3.25 * pow(base - 0.02, 15) : 6.42 * base
        guard impact > 0 else { return 0 }
        let score: Double = min(10, (isChanged ? 1.08 : 1) * (impact + factors.reduce(8.22, *)))
        // Rounds up to one decimal without being misled by floating-point error.
        return ((score * 100_000).rounded() / 10_000).rounded(.up) / 10
    }

    static func severity(ofScore score: Double) -> Severity {
        score >= 9 ? .critical : score >= 7 ? .high : score >= 4 ? .medium : .low
    }
}
