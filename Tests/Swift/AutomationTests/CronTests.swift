import Foundation
import Testing

@testable import Automation

@Suite("Cron expressions")
struct CronTests {
    private func times(_ text: String, _ zone: String, after start: String, count: Int) throws -> [String] {
        let expression = try CronExpression(text, in: try #require(TimeZoneDatabase.current.zone(named: zone)))
        let first = Int64(try Date(start + ":00Z", strategy: .iso8601).timeIntervalSince1970)
        return sequence(first: first, next: expression.next).dropFirst().prefix(count).map {
            String((Wall($0) * .second).rfc3339.prefix(16))
        }
    }

    private static let cases: [(String, String, String, [String])] = [
        ("*/20 9 * * *", "UTC", "2027-01-01T09:20", ["2027-01-01T09:40", "2027-01-02T09:00"]),
        ("0 8 * * MON-FRI", "asia/kolkata", "2027-01-01T03:00", ["2027-01-04T02:30", "2027-01-05T02:30"]),
        ("0 0 * * sat-sun", "UTC", "2027-01-01T00:00", ["2027-01-02T00:00", "2027-01-03T00:00", "2027-01-09T00:00"]),
        ("0 0 13 * 5", "UTC", "2027-01-02T00:00", ["2027-01-08T00:00", "2027-01-13T00:00", "2027-01-15T00:00"]),
        ("0 0 29 feb *", "UTC", "2027-01-01T00:00", ["2028-02-29T00:00", "2032-02-29T00:00"]),
        ("@monthly", "Pacific/Auckland", "2027-01-01T00:00", ["2027-01-31T11:00"]),
        ("*/60 */24 * * *", "utc", "2027-01-01T00:00", ["2027-01-02T00:00", "2027-01-03T00:00"]),
        ("0 0 15,L * *", "UTC", "2028-01-20T00:00", ["2028-01-31T00:00", "2028-02-15T00:00", "2028-02-29T00:00"]),
        ("0 0 * * mon#2,5L", "UTC", "2027-01-01T00:00", ["2027-01-11T00:00", "2027-01-29T00:00", "2027-02-08T00:00"]),
        // 02:30 does not exist on 28 March, and exists twice on 31 October.
        (
            "30 2 * * *", "Europe/Berlin", "2027-03-27T00:00",
            ["2027-03-27T01:30", "2027-03-28T01:30", "2027-03-29T00:30"]
        ),
        ("30 2 * * *", "Europe/Berlin", "2027-10-30T12:00", ["2027-10-31T00:30", "2027-11-01T01:30"]),
        ("30 2,3 * * *", "Europe/Berlin", "2027-03-27T12:00", ["2027-03-28T01:30", "2027-03-29T00:30"]),
        (
            "30 * * * *", "Europe/Berlin", "2027-10-30T23:00",
            ["2027-10-30T23:30", "2027-10-31T00:30", "2027-10-31T01:30", "2027-10-31T02:30"]
        ),
        ("30 1 * * *", "America/New_York", "2027-11-06T12:00", ["2027-11-07T05:30", "2027-11-08T06:30"]),
        // Midnight is skipped, and the shift is half an hour.
        ("0 0 * * *", "America/Santiago", "2027-09-04T12:00", ["2027-09-05T04:00", "2027-09-06T03:00"]),
        ("15 2 * * *", "Australia/Lord_Howe", "2027-10-02T00:00", ["2027-10-02T15:45", "2027-10-03T15:15"]),
    ]

    @Test("the next instants, in UTC", arguments: cases)
    func instants(text: String, zone: String, start: String, expected: [String]) throws {
        #expect(try times(text, zone, after: start, count: expected.count) == expected)
    }

    @Test(
        "a daily time fires once on every day of a year",
        arguments: ["Europe/Berlin", "America/Santiago", "Australia/Lord_Howe"], [0, 1, 2, 23])
    func year(zone: String, hour: Int) throws {
        var calendar = Calendar(identifier: .gregorian)
        calendar.timeZone = try #require(TimeZone(identifier: zone))
        let days = try times("30 \(hour) * * *", zone, after: "2027-01-02T00:00", count: 360).map {
            calendar.ordinality(of: .day, in: .year, for: try Date($0 + ":00Z", strategy: .iso8601)) ?? 0
        }
        #expect(days == Array(days[0]..<days[0] + 360))
    }

    @Test(
        "what is no expression is refused",
        arguments: [
            "", "* * * *", "0 * * * * *", "60 * * * *", "*/0 * * * *", "5-1 * * * *", "1,,2 * * * *", "0 0 0 * *",
            "0 0 * * fry", "@reboot", "*/61 * * * *", "0 0 * * 1#6", "0 0 * * L", "0 L * * *",
        ])
    func refused(text: String) {
        #expect(throws: CronExpression.Fault.self) { try CronExpression(text, in: .builtIn(.gmt)) }
    }

    @Test("an instant that older zone rules have put an hour early is moved, so that the day has one run")
    func changedRules() throws {
        let timing = Schedule.Timing.cron(try CronExpression("0 9 * * *", in: .builtIn(.gmt)))
        let nine = try #require(timing.next(after: 1_800_000_000 * .second))
        let hour = 3_600 * Wall.second
        #expect(timing.correction(of: nine - hour) == nine)
        #expect(timing.correction(of: nine) == nil)
        #expect(timing.correction(of: nine + hour) == nil)
    }

    @Test("an impossible date never fires, and an unknown zone is none")
    func never() throws {
        #expect(try times("0 0 30 2 *", "UTC", after: "2027-01-01T00:00", count: 1).isEmpty)
        #expect(TimeZoneDatabase.current.zone(named: "Mars/Olympus") == nil)
    }
}
