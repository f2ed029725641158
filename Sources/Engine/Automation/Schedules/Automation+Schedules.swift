import Access
import ClusterState
import FoundationEssentials
import Integrations
package import JSON
import Logging
import RaftServer
import SwiftProtobuf
import Telemetry
import TextEncoding

extension Automation {
    package func schedules() async throws(AutomationError) -> Listing {
        let (state, now) = (try await log.current(), now)
        return Schedule.registry.listing(in: state) { $0.json(now: now) }
    }

    package func schedule(_ reference: String) async throws(AutomationError) -> JSONValue {
        try Schedule.registry.get(reference, in: try await log.current()).value.json(now: now)
    }

    /// Creates a schedule, or replaces the given fields of one. The caller becomes its owner, unless only `enabled` changes.
    package func saveSchedule(
        _ body: JSONValue, changing reference: String?, by caller: Caller, intake: any TaskIntake
    ) async throws(AutomationError) -> JSONValue {
        let id = try await Schedule.registry.change(on: log, by: caller) { state throws(AutomationError) in
            let old = try reference.map { reference throws(AutomationError) in
                try Schedule.registry.get(reference, in: state)
            }
            var kept = old?.value.definition ?? [:]
            if body["cron"]?.stringValue != nil || body["every_seconds"]?.integerValue != nil {
                kept = kept.merging(["cron": .null, "every_seconds": .null])
            }
            let definition = try caller.settingTeam(in: kept.merging(body), from: body, old?.value.definition, state)
            try Schedule.fields.checkDefinition(definition)
            if let zone = body["timezone"]?.stringValue, body["timezone"] != kept["timezone"],
                TimeZoneDatabase.isAbbreviation(zone)
            {
                throw .invalid("timezone", "\(zone) is ambiguous; use an IANA time zone, such as Europe/London")
            }
            var schedule =
                old?.value
                ?? Schedule(
                    id: now.newID("sch"), definition: definition, owner: Owner(name: ""), createdWall: now,
                    updatedWall: now)
            (schedule.definition, schedule.updatedWall) = (definition, now)
            guard let first = try schedule.timing().next(after: now) else { throw .invalid("cron", "never fires") }
            if old != nil, body.keepsOwner { try schedule.owner.adoptTeam(of: definition, in: state) }
            if old == nil || !body.keepsOwner {
                let own = Schedule.registry.documents(of: caller.principal.name, in: state)
                guard !state.exceedsShare(with: own) else {
                    throw .conflict(
                        "the storage for schedules is filling up, and yours exceed your share; delete some first")
                }
                schedule.owner = try owners.owner(caller.principal, of: definition)
                try schedule.task.faults(examples: [schedule.context(at: first)]).check()
                try await schedule.task.check(
                    with: schedule.context(at: first), for: try await owners.submitter(schedule.owner), intake)
            } else if schedule.isEnabled {
                try schedule.owner.requireUnrevoked()
                try await schedule.task.check(with: schedule.context(at: first), for: caller.principal, intake)
            }
            let isRetimed = ["cron", "timezone", "every_seconds"].contains {
                old?.value.definition[$0] != definition[$0]
            }
            if !schedule.isEnabled || isRetimed || schedule.nextWall == nil {
                (schedule.nextWall, schedule.isBuffered) = (schedule.isEnabled ? first : nil, false)
                schedule.bookmark = nil
            }
            return try Schedule.registry.save(schedule, as: schedule.record, replacing: old, in: state)
        }
        return try await schedule(id)
    }

    package func deleteSchedule(_ reference: String, by caller: Caller) async throws(AutomationError) {
        try await Schedule.registry.change(on: log, by: caller) { state throws(AutomationError) in
            Schedule.registry.delete(try Schedule.registry.get(reference, in: state))
        }
    }

    /// Submits the schedule's task at once, whatever its overlap policy, also while it is paused.
    package func runSchedule(_ reference: String, by caller: Caller, intake: any TaskIntake)
        async throws(AutomationError) -> JSONValue
    {
        let id = try await Schedule.registry.change(on: log, by: caller) { state throws(AutomationError) in
            var (old, transaction) = (try Schedule.registry.get(reference, in: state), Transaction())
            // It runs as its owner, which must not let the caller do more.
            try await old.value.task.check(with: old.value.context(at: now), for: caller.principal, intake)
            let task = try await task(of: old.value, at: now, intake)
            old.value.note(Schedule.Run(scheduledWall: now, taskID: task.taskID))
            transaction.put(old.value.record, in: .schedule, old.value.id, if: .as(old.document))
            transaction.command.tasks = [task]
            return transaction
        }
        return try await schedule(id)
    }

    private func task(of schedule: Schedule, at instant: Wall, _ intake: any TaskIntake) async throws(AutomationError)
        -> SubmitTask
    {
        var automation = TaskAutomation()
        let context: JSONValue = ["schedule": .string(schedule.name), "origin": ["time": instant.json]]
        (automation.source, automation.context) = (schedule.id, Data(context.written()))
        let principal = try await owners.submitter(schedule.owner)
        return try await schedule.task.prepare(with: schedule.context(at: instant), automation, for: principal, intake)
    }

    // MARK: Firing

    private static let missesPerTransaction: Int = 1_000

    /// Handles a schedule's due instant. The task and the next instant are one transaction, so an instant fires once.
    func fire(_ document: StoredDocument, intake: any TaskIntake) async throws(AutomationError) -> Dispatcher.Progress {
        guard var schedule = document.decoded(Schedule.self), schedule.nextWall != nil else { return .later }
        let (timing, now) = (try schedule.timing(), now)
        var (transaction, act, outcome, count) = (Transaction(), Act?.none, "missed", 0)
        if schedule.returnToBookmark(at: now) {
            transaction.put(schedule.record, in: .schedule, schedule.id, if: .as(document))
            _ = try await log.commit(transaction)
            return .now
        }
        var missed: Int = 0
        while missed < Self.missesPerTransaction, let next = schedule.nextWall,
            schedule.misses(next, before: timing.next(after: next), at: now)
        {
            schedule.nextWall = timing.next(after: next)
            missed += 1
        }
        // The instant after the missed ones fires in the same transaction, or a slow commit would miss it too.
        let isDue: Bool = missed == 0 || missed < Self.missesPerTransaction && (schedule.nextWall ?? .max) <= now
        if isDue, let instant = schedule.nextWall, let corrected = timing.correction(of: instant) {
            schedule.nextWall = corrected
        } else if isDue, let instant = schedule.nextWall {
            let following = timing.next(after: instant)
            let previous = schedule.lastTaskID.flatMap { TaskKey(tenant: tenant, id: $0) }.flatMap {
                log.state.task($0)
            }
            if let previous, !previous.status.isTerminal, schedule.overlap != .allow {
                if schedule.overlap == .cancelOther, previous.status != .cancelling {
                    try await cancel(previous.key.id, for: schedule)
                }
                if schedule.overlap == .skip || following ?? .max <= now {
                    (schedule.nextWall, schedule.isBuffered, outcome, count) = (
                        following, schedule.overlap != .skip, "skipped", 1
                    )
                } else {
                    guard !schedule.isBuffered else { return .later }
                    schedule.isBuffered = true
                }
            } else {
                var run = Schedule.Run(scheduledWall: instant)
                do throws(AutomationError) {
                    transaction.command.tasks = [try await task(of: schedule, at: instant, intake)]
                    run.taskID = transaction.command.tasks[0].taskID
                    act = Act(
                        "task.create", on: "task/\(run.taskID ?? "")", for: schedule.owner,
                        by: "schedule/\(schedule.id)")
                } catch {
                    guard !error.isTemporary else { throw error }
                    run.error = Self.redacted(error.description).cut(toBytes: 500)
                    logger.warning(
                        "schedule failed", metadata: ["schedule_id": "\(schedule.id)", "reason": "\(error)"])
                }
                schedule.note(run)
                (schedule.nextWall, schedule.isBuffered, outcome, count) = (
                    following, false, run.error == nil ? "fired" : "failed", 1
                )
            }
        }
        schedule.counts["missed", default: 0] += missed
        schedule.counts[outcome, default: 0] += count
        transaction.put(schedule.record, in: .schedule, schedule.id, if: .as(document))
        transaction.requireRunning()
        guard try await log.commit(transaction, act: act) else { return .now }
        metrics.schedules.with("missed").increment(by: missed)
        metrics.schedules.with(outcome).increment(by: count)
        return .now
    }

    private func cancel(_ id: String, for schedule: Schedule) async throws(AutomationError) {
        var command = CancelTask()
        (command.taskID, command.requestedBy, command.reason) = (
            id, schedule.owner.name, "the schedule's next run is due"
        )
        do throws(RequestError) {
            _ = try await log.propose(
                .cancelTask(command),
                act: Act("task.cancel", on: "task/\(id)", for: schedule.owner, by: "schedule/\(schedule.id)"))
        } catch {
            throw .write(error)
        }
    }
}
