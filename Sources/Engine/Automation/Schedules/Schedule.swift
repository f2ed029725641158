import ClusterState
import FoundationEssentials
package import Integrations
package import JSON

/// Submits a task at the instants of a cron expression or an interval.
package struct Schedule: Named {
    enum Overlap: String, CaseIterable {
        case skip, bufferOne = "buffer_one", cancelOther = "cancel_other", allow
    }

    enum CatchUp: String, CaseIterable {
        case latest, none, all
    }

    struct Run: Codable, Sendable {
        var scheduledWall: Wall
        var taskID: String?
        var error: String?
    }

    /// When a schedule fires.
    enum Timing: Sendable {
        case cron(CronExpression)
        case interval(Wall)

        func next(after time: Wall) -> Wall? {
            switch self {
            case .cron(let expression): expression.next(after: time.seconds).map { Wall($0) * .second }
            case .interval(let length): time / .second * .second + length
            }
        }

        /// The later instant that replaces one which was computed with other time zone rules. Otherwise both would fire.
        func correction(of instant: Wall) -> Wall? {
            guard case .cron = self, let actual = next(after: instant - .second), actual != instant else { return nil }
            return actual.since(instant) <= .seconds(3_600) ? actual : nil
        }
    }

    package static let fields: [Field] = [
        .uniqueName, .enabled, .team,
        Field("cron", .text, "Five fields, or a macro such as `@daily`. Alternative to `every_seconds`."),
        Field("timezone", .text, "The IANA time zone of `cron`.", default: "UTC"),
        Field("every_seconds", .integer(1...366 * 86_400), "The interval. Alternative to `cron`."),
        Field(
            "task", .object, "The task to submit. It may use `{{schedule.time}}` and `{{schedule.name}}`.",
            required: true),
        Field(
            "overlap", .choice(Overlap.allCases.map(\.rawValue)), "What happens while the previous task is unfinished.",
            default: "skip"),
        Field(
            "catch_up", .choice(CatchUp.allCases.map(\.rawValue)), "Which missed instants fire after an outage.",
            default: "latest"),
        Field("catch_up_window_seconds", .integer(10...366 * 86_400), "Older instants never fire.", default: 86_400),
    ]
    static let queue: String = DocumentName.schedules
    static var registry: Registry<Schedule> { Registry(collection: .schedule, limit: 10_000) }
    /// An instant that is no later than this, as in an election, is not missed.
    private static let tolerance = Duration.seconds(10)

    package var id: String
    package var definition: JSONValue
    var owner: Owner
    var createdWall: Wall
    var updatedWall: Wall
    /// The first instant that has not been handled; nil while it is paused.
    var nextWall: Wall?
    /// Whether that instant waits for the previous task to end.
    var isBuffered: Bool = false
    var bookmark: Bookmark?
    var lastTaskID: String?
    /// The newest first.
    var runs: [Run] = []
    /// Instants by outcome.
    var counts: [String: Int] = [:]

    private var settings: JSONValue { Self.fields.completing(definition) }
    var overlap: Overlap { settings["overlap"]?.stringValue.flatMap(Overlap.init) ?? .skip }
    var task: TaskTemplate { TaskTemplate(template: definition["task"] ?? [:]) }

    func timing() throws(AutomationError) -> Timing {
        guard let zone = TimeZoneDatabase.current.zone(named: settings["timezone"]?.stringValue ?? "") else {
            throw .invalid("timezone", "must be an IANA time zone, such as Europe/Berlin")
        }
        switch (definition["cron"]?.stringValue, definition["every_seconds"]?.integerValue) {
        case (let text?, nil):
            do throws(CronExpression.Fault) {
                return .cron(try CronExpression(text, in: zone))
            } catch {
                throw .invalid("cron", error.message)
            }
        case (nil, let seconds?): return .interval(Wall(seconds) * .second)
        case (nil, nil), (.some, .some): throw .invalid("cron", "give exactly one of cron and every_seconds")
        }
    }

    /// Whether the catch-up policy drops this instant.
    func misses(_ instant: Wall, before following: Wall?, at now: Wall) -> Bool {
        let delay = now.since(instant)
        guard delay > Self.tolerance, !isBuffered else { return false }
        guard delay <= .seconds(settings["catch_up_window_seconds"]?.integerValue ?? 0) else { return true }
        return switch settings["catch_up"]?.stringValue.flatMap(CatchUp.init) ?? .latest {
        case .none: true
        case .latest: following ?? .max <= now
        case .all: false
        }
    }

    func context(at instant: Wall) -> JSONValue { ["schedule": ["name": .string(name), "time": instant.json]] }

    mutating func note(_ run: Run) {
        runs = [run] + runs.prefix(9)
        lastTaskID = run.taskID ?? lastTaskID
    }

    var record: DocumentRecord {
        DocumentRecord(self, tags: [owner.name], queue: nextWall == nil ? "" : Self.queue, due: nextWall ?? 0)
    }

    func json(now: Wall) -> JSONValue {
        let timing = try? timing()
        let times = (nextWall ?? timing?.next(after: now)).map {
            Array(sequence(first: $0) { timing?.next(after: $0) }.prefix(5))
        }
        return JSONValue(pairs: [("schedule_id", .string(id))]).appending(owner.showing(settings)).appending([
            "owner": .string(owner.name), "next_times": .array((times ?? []).map(\.json)),
            "recent_runs": .array(
                runs.map {
                    [
                        "scheduled_for": $0.scheduledWall.json, "task_id": JSONValue($0.taskID),
                        "error": JSONValue($0.error),
                    ]
                }),
            "counts": JSONValue(
                pairs: ["fired", "skipped", "missed", "failed"].map { ($0, JSONValue(counts[$0] ?? 0)) }),
            "created_at": createdWall.json, "updated_at": updatedWall.json,
        ])
    }
}
