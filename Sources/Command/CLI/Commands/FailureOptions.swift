import APICore
import ArgumentParser
import Telemetry

/// The options that select failed tasks by their error.
struct FailureOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Only failed tasks whose error contains this text, in any case.", valueName: "text"))
    var error: String?
    @Option(help: ArgumentHelp("Only the tasks of this group of amas task errors.", valueName: "id"))
    var group: String?
    @Option(
        help: ArgumentHelp(
            "Only tasks that failed since then: an age such as 30m, 12h or 7d, or an RFC 3339 time.", valueName: "time")
    )
    var since: String?

    func validate() throws {
        guard let since, Self.time(since, now: WallTime.system()) == nil else { return }
        throw ValidationError("--since is \(since); use an age such as 30m, 12h or 7d, or an RFC 3339 time")
    }

    var isEmpty: Bool { error == nil && group == nil && since == nil }

    /// The query parameters, each with a leading `&`.
    var query: String {
        var query = ""
        if let error { query += "&error=\(error.percentEncoded)" }
        if let group { query += "&error_group=\(group.percentEncoded)" }
        if let since, let time = Self.time(since, now: WallTime.system()) {
            query += "&failed_after=\(time.rfc3339.percentEncoded)"
        }
        return query
    }

    static func time(_ text: String, now: WallTime) -> WallTime? {
        if let time = WallTime(rfc3339: text) ?? WallTime(rfc3339: text + "T00:00:00Z") { return time }
        guard let age = TimeSpan(argument: text), age.hasUnit else { return nil }
        return WallTime(microsecondsSince1970: now.microsecondsSince1970 - Int64(age.seconds * 1e6))
    }
}
