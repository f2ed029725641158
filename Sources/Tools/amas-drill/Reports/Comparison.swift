/// The drills that two runs have in common, side by side.
struct Comparison {
    private let pairs: [(old: DrillReport, new: DrillReport)]

    init(old: RunReport, new: RunReport) {
        pairs = new.drills.compactMap { new in old.drills.first { $0.name == new.name }.map { ($0, new) } }
    }

    var isEmpty: Bool { pairs.isEmpty }

    /// The drills whose verdict got worse. Figures vary from run to run; a drill's checks say how far they may.
    var regressions: [String] { pairs.filter { $0.new.verdict > $0.old.verdict }.map(\.new.name) }

    var blocks: [Block] {
        let rows = pairs.map { old, new in
            func change(_ figure: (DrillReport) -> String) -> String {
                figure(old) == figure(new) ? figure(new) : "\(figure(old)) → \(figure(new))"
            }
            return [
                new.name, change(\.verdict.rawValue), change(\.availability.byRequest.asPercent),
                change(\.longestWindowSeconds.asMilliseconds), change(\.availability.latency.p99.asMilliseconds),
            ]
        }
        return [
            .heading("Compared with the earlier run"),
            .table([["drill", "verdict", "by request", "longest window", "latency p99"]] + rows),
            .paragraph(
                regressions.isEmpty ? "No verdict got worse." : "Worse: \(regressions.joined(separator: ", "))."),
        ]
    }
}
