// PlantedFaults: what agents are tried on. Projects, pages and servers with faults in known places, and others without any.
//
// The tests of `Agents` give them to the agents directly; those of the whole program by way of its API. For tests only.

public import AnalysisKit

/// A place and a rule: how planted faults are named.
public struct Planted: Hashable, Sendable, CustomStringConvertible {
    public var rule: String
    public var path: String
    public var line: Int

    public init(_ rule: String, _ path: String, _ line: Int) {
        self.rule = rule
        self.path = path
        self.line = line
    }

    public init(_ finding: Finding) { self.init(finding.rule, finding.location.path, finding.location.line) }

    public var description: String { "\(rule) at \(path):\(line)" }

    /// The faults that a text marks itself: `#!` and the names of rules at the end of a line.
    public static func marked(in text: String, path: String) -> Set<Planted> {
        var planted: Set<Planted> = []
        for (place, line) in text.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
            guard let mark = line.firstRange(of: " #! ") else { continue }
            for rule in line[mark.upperBound...].split(separator: " ") {
                planted.insert(Planted(String(rule), path, place + 1))
            }
        }
        return planted
    }
}

/// How much of what was planted an agent has found, and how much else it took for a fault.
public struct DetectionScore: CustomStringConvertible {
    public let missed: [Planted]
    public let invented: [Planted]
    private let found: Int

    public init(planted: Set<Planted>, found: Set<Planted>) {
        missed = planted.subtracting(found).sorted { $0.description < $1.description }
        invented = found.subtracting(planted).sorted { $0.description < $1.description }
        self.found = planted.intersection(found).count
    }

    public var precision: Double { Double(found) / Double(max(1, found + invented.count)) }
    public var recall: Double { Double(found) / Double(max(1, found + missed.count)) }
    public var isPerfect: Bool { missed.isEmpty && invented.isEmpty }

    public var description: String {
        "precision \(precision), recall \(recall) of \(found + missed.count)"
            + (missed.isEmpty ? "" : "; missed \(missed)") + (invented.isEmpty ? "" : "; invented \(invented)")
    }
}
