import ClusterState
import Integrations
import Logging
public import Orchestration
import SwiftProtobuf

/// On the leader, works off the queues of documents: deliveries, events, schedules and tasks with `run_at`.
///
/// Every change is conditional on the document that was read, so a deposed leader that carries on does no harm.
public struct Dispatcher: Sendable {
    /// When a document that is still in its queue is looked at again.
    enum Progress: Sendable {
        case now
        /// In a second; it keeps its place among those in flight.
        case blocked
        /// In a second; others pass it.
        case later
    }

    private struct Plan {
        var concurrency: Int
        var interval = Duration.zero
        var notBefore: Wall = 0
        var work: @Sendable (StoredDocument) async throws(AutomationError) -> Progress
    }

    private struct Queue {
        var running: Set<String> = []
        var resting: Set<String> = []
        var nextStart = ContinuousClock.now
    }

    private enum Signal: Sendable {
        case tick
        case rests(queue: String, id: String)
        case ended(queue: String, id: String)
    }

    private static let tick = Duration.milliseconds(50)

    private let automation: Automation
    private let intake: any TaskIntake
    private let clockCheckInterval: Duration

    /// - Parameter clockCheckInterval: the longest wait for a due time, because the wall clock can be set forward.
    public init(_ automation: Automation, intake: any TaskIntake, clockCheckInterval: Duration = .seconds(1)) {
        self.automation = automation
        self.intake = intake
        self.clockCheckInterval = clockCheckInterval
    }

    /// Until it is cancelled. Requests in flight are finished first, so that a restart leaves no outcome unknown.
    public func run(on cluster: any DutyHost) async {
        let (signals, signal) = AsyncStream<Signal>.makeStream()
        let duty = LeaderDuty(
            name: "dispatch automation work", wakesOn: { $0.documentChangeCount },
            timing: LeaderDuty.Timing(minimumInterval: Self.tick)
        ) { _ in
            guard let due = earliestDue() else { return .idle }
            let now = automation.now
            guard due <= now else { return .after(min(.microseconds(due - now), clockCheckInterval)) }
            signal.yield(.tick)
            return .sleep(Self.tick)
        }
        await withDiscardingTaskGroup { group in
            group.addTask { await duty.run(on: cluster, logger: automation.logger) }
            var queues: [String: Queue] = [:]
            for await next in signals {
                var names: [String] = []
                switch next {
                case .tick:
                    if cluster.leads { names = automation.log.state.queues(tenant) }
                    queues = queues.filter { !$1.running.isEmpty || !$1.resting.isEmpty || $1.nextStart > .now }
                case .rests(let name, let id):
                    queues[name]?.running.remove(id)
                    queues[name]?.resting.insert(id)
                case .ended(let name, let id):
                    queues[name]?.running.remove(id)
                    queues[name]?.resting.remove(id)
                    if cluster.leads { names = [name] }
                }
                for name in names {
                    for (document, plan) in due(in: name, &queues[name, default: Queue()]) {
                        group.addTask { [work = plan.work] in
                            let progress = await Task { await perform(work, on: document) }.value
                            if progress == .later { signal.yield(.rests(queue: name, id: document.id)) }
                            if progress != .now { try? await Task.sleep(for: .seconds(1)) }
                            signal.yield(.ended(queue: name, id: document.id))
                        }
                    }
                }
            }
        }
    }

    /// When the first document may start. Nil if none can start before a document changes.
    private func earliestDue() -> Wall? {
        let state = automation.log.state
        return state.queues(tenant).compactMap { name -> Wall? in
            var documents = state.documents(tenant, in: name).makeIterator()
            guard let first = documents.next(), let plan = plan(for: name, in: state) else { return nil }
            return max(first.record.dueWall, plan.notBefore)
        }.min()
    }

    /// The documents to start now, which it marks as running.
    private func due(in name: String, _ queue: inout Queue) -> [(StoredDocument, Plan)] {
        let (state, now) = (automation.log.state, automation.now)
        var due = state.documents(tenant, in: name).prefix { $0.record.dueWall <= now }.makeIterator()
        var (started, known): ([(StoredDocument, Plan)], Plan?) = ([], nil)
        while queue.nextStart <= .now, let document = due.next() {
            guard let plan = known ?? plan(for: name, in: state), plan.notBefore <= now,
                queue.running.count < plan.concurrency
            else { break }
            known = plan
            guard !queue.resting.contains(document.id), queue.running.insert(document.id).inserted else { continue }
            // Within one tick, starts may catch up, so that the tick does not bound the rate.
            queue.nextStart =
                max(queue.nextStart, .now - (plan.interval < Self.tick ? Self.tick : .zero)) + plan.interval
            started.append((document, plan))
        }
        return started
    }

    /// Nil if the queue is paused or disabled, or holds no work.
    private func plan(for name: String, in state: ClusterState) -> Plan? {
        let (automation, intake) = (automation, intake)
        if name == DocumentName.start {
            return Plan(concurrency: 16) { document throws(AutomationError) in try await automation.start(document) }
        }
        guard !state.isPaused else { return nil }
        if name == Schedule.queue {
            return Plan(concurrency: 16) { document throws(AutomationError) in
                try await automation.fire(document, intake: intake)
            }
        }
        let isOfEvents = name.hasPrefix(DocumentName.events(from: ""))
        guard isOfEvents || name.hasPrefix(Lane.prefix) else { return nil }
        let source = String(name.drop { $0 != "/" }.dropFirst())
        let integration = Integration.registry.find(source, in: state)?.value
        guard integration?.isEnabled != false else { return nil }
        if isOfEvents {
            // A platform's events are processed in the order of their arrival.
            return Plan(concurrency: source == DocumentName.tasks ? 16 : 1) { document throws(AutomationError) in
                try await automation.process(document, intake: intake)
            }
        }
        let lane = Lane(name, in: state)
        let concurrency = lane.isBroken ? 1 : integration?.platform.connector.concurrency ?? 8
        return Plan(concurrency: concurrency, interval: integration?.interval ?? .zero, notBefore: lane.notBefore) {
            document throws(AutomationError) in
            guard var attempt = DeliveryAttempt(automation, document) else { return .later }
            return try await attempt.run()
        }
    }

    private func perform(
        _ work: (StoredDocument) async throws(AutomationError) -> Progress, on document: StoredDocument
    ) async -> Progress {
        do throws(AutomationError) {
            return try await work(document)
        } catch {
            automation.logger.log(
                level: error.isTemporary ? .debug : .warning, "automation step postponed",
                metadata: ["document": "\(document.id)", "reason": "\(error)"])
            return error.isTemporary ? .blocked : .later
        }
    }
}

extension Automation {
    /// Starts a task whose `run_at` has come.
    fileprivate func start(_ document: StoredDocument) async throws(AutomationError) -> Dispatcher.Progress {
        var transaction = Transaction()
        transaction.remove(.start, document.id, if: .as(document))
        transaction.command.releasedTaskID = document.id
        do throws(AutomationError) {
            _ = try await log.commit(transaction)
        } catch .rejected(.unknownDependency(let id)) {
            // Only a user's request can bring a dependency's outcome back from PostgreSQL.
            logger.warning(
                "run_at: the task stays held, because a dependency has left the live state",
                metadata: ["task_id": "\(document.id)", "dependency": "\(id)"])
            transaction.command.releasedTaskID = ""
            _ = try await log.commit(transaction)
        }
        return .now
    }
}
