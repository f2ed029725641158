import Logging
import Testing

@testable import Telemetry

@Suite("Repeated log events")
struct LogRepeatsTests {
    private let limits = TelemetryLimits()

    @Test("a warning is written up to the limit; requests and critical events always are")
    func levels() {
        let bench = LogOutputTests.Bench()
        for level in [Logger.Level.info, .warning, .critical] {
            for _ in 0...limits.logRepeats { bench.logger().log(level: level, "again") }
            let written = bench.counter("amas_log_messages_total", [level.rawValue])
            #expect(written == Double(limits.logRepeats + (level == .warning ? 0 : 1)))
        }
        #expect(bench.counter("amas_log_messages_suppressed_total") == 1)
    }

    @Test("the next line that is written says how many were left out, and other messages are not held back")
    func count() {
        var repeats = LogRepeats(limits: limits)
        let start = WallTime(microsecondsSince1970: 0)
        for _ in 0..<limits.logRepeats + 7 { _ = repeats.judge("a", at: start) }
        #expect(repeats.judge("b", at: start) == .write(suppressed: 0))
        let later = WallTime(microsecondsSince1970: limits.logRepeatSeconds * 1_000_000)
        #expect(repeats.judge("a", at: later) == .write(suppressed: 7))
        #expect(repeats.judge("a", at: later) == .write(suppressed: 0))
    }

    @Test("no more messages are remembered than the limit")
    func bounded() {
        var repeats = LogRepeats(limits: limits)
        let time = WallTime(microsecondsSince1970: 0)
        for _ in 0..<limits.logRepeats { _ = repeats.judge("a", at: time) }
        for number in 1..<limits.logRepeatedMessages { _ = repeats.judge("\(number)", at: time) }
        #expect(repeats.judge("a", at: time) == .suppress)
        _ = repeats.judge("one more", at: time)
        #expect(repeats.judge("a", at: time) == .write(suppressed: 0))
    }
}
