import Testing
import TestSupport

@testable import amas_bench

@Suite("Whether memory grows with the tasks")
struct TrendTests {
    /// What a node holds after every 400 tasks, of which each leaves some bytes behind for good. Its memory also goes
    /// up and down by some megabytes: as with snapshots, and by chance.
    private func samples(leaving bytes: Double, seed: UInt64) -> [SoakVerdict.Sample] {
        var random = SeededGenerator(seed: seed)
        return (0..<150).map { place in
            let tasks = place * 400
            let megabytes =
                150 + Double(tasks) * bytes / 1e6 + Double(place % 7) + Double.random(in: -3...3, using: &random)
            return SoakVerdict.Sample(tasks: tasks, megabytes: [megabytes])
        }
    }

    @Test("what each task leaves behind is found, and within the error that is told")
    func leak() {
        var misses = 0
        for seed in UInt64(1)...200 {
            let points = samples(leaving: 400, seed: seed).map {
                Trend.Point(x: Double($0.tasks), y: $0.megabytes[0] * 1e6)
            }
            let trend = Trend(through: points)
            if abs(trend.slope - 400) > trend.error { misses += 1 }
        }
        #expect(misses <= 20, "of 200 some ten may miss")
    }

    @Test("a node that goes up and down is flat; one that keeps 400 bytes of each task grows, whatever the others do")
    func verdicts() {
        for seed in UInt64(1)...200 {
            let (steady, leaking) = (samples(leaving: 0, seed: seed), samples(leaving: 400, seed: seed))
            #expect(SoakVerdict(steady[...], of: ["node1"]).isFlat, "seed \(seed)")
            let both = zip(steady, leaking).map {
                SoakVerdict.Sample(tasks: $0.tasks, megabytes: $0.megabytes + $1.megabytes)
            }
            let verdict = SoakVerdict(both[...], of: ["node1", "node2"])
            #expect(verdict.growth["node1"]?.verdict == "flat" && verdict.growth["node2"]?.verdict == "grows")
            #expect(!verdict.isFlat, "seed \(seed)")
        }
    }
}
