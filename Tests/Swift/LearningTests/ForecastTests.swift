import Testing

@testable import Learning

@Suite("Forecasts")
struct ForecastTests {
    private static let start: UInt64 = 2_900 * 168 * 3_600

    /// Busy from 9 to 17 on five days of seven.
    private static func rate(atHour hour: Int) -> Int { hour % 168 < 120 && (9..<17).contains(hour % 24) ? 600 : 60 }

    private func demand(hours: Int) -> Demand {
        var (demand, random) = (Demand(), SeededRandom(seed: 1))
        for minute in 0..<hours * 60 {
            let tasks = (0..<40).count { _ in random.uniform() < Double(Self.rate(atHour: minute / 60)) / 2_400 }
            let count = Double(tasks)
            demand.add(
                arrival: Self.start + UInt64(minute * 60), tasks: tasks, slotSeconds: 30 * count, tokens: 100 * count,
                costUSD: 0.01 * count)
        }
        return demand
    }

    @Test(
        "the next day follows the daily and weekly pattern",
        arguments: zip([48, 504, 624, 1_016], [Forecast.Pattern.daily, .weekly, .weekly, .weekly]))
    func pattern(hours: Int, pattern: Forecast.Pattern) {
        let forecast = Forecast(demand(hours: hours), now: Self.start + UInt64(hours * 3_600), horizonMinutes: 1_440)
        let rates = (hours..<hours + 24).map { Double(Self.rate(atHour: $0)) }
        let expected = rates.reduce(0, +)
        #expect(forecast.pattern == pattern && abs(forecast.arrivals.expected / expected - 1) < 0.1)
        #expect(
            forecast.arrivals.low < forecast.arrivals.expected && forecast.arrivals.expected < forecast.arrivals.high)
        #expect(abs(forecast.costUSD.expected / (expected * 0.01) - 1) < 0.1)
        #expect(abs(forecast.slots.expected / ((rates.max() ?? 0) * 30 / 3_600) - 1) < 0.35)
    }

    @Test("without history nothing is expected; with minutes of it, the recent rate")
    func young() {
        var demand = Demand()
        #expect(Forecast(demand, now: Self.start, horizonMinutes: 60).arrivals.high == 0)
        for second in 0..<300 as Range<UInt64> {
            demand.add(arrival: Self.start + second, tasks: 1, slotSeconds: 2, tokens: 0, costUSD: 0)
        }
        let forecast = Forecast(demand, now: Self.start + 300, horizonMinutes: 60)
        #expect(forecast.pattern == .none && forecast.arrivals.expected == 3_600 && forecast.slots.expected == 2)
        #expect(Forecast(demand, now: Self.start + 300, horizonMinutes: 10_080).arrivals.low == 0)
    }

    @Test("hours that a wrong clock has displaced do not count as idle")
    func displaced() {
        var history = demand(hours: 840)
        let now = Self.start + 840 * 3_600
        history.add(arrival: now + 144 * 3_600, tasks: 1, slotSeconds: 1, tokens: 0, costUSD: 0)
        history.forget(after: now)
        let forecast = Forecast(history, now: now, horizonMinutes: 1_440)
        let expected = Double((0..<24).map { Self.rate(atHour: $0) }.reduce(0, +))
        #expect(forecast.historyHours == 527 && forecast.pattern == .weekly)
        #expect(abs(forecast.arrivals.expected / expected - 1) < 0.1)
    }
}
