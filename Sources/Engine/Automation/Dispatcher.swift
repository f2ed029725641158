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
        /// In a second at the earliest, in turn with the others that have failed.
        case failed
    }

    private struct Plan {
        var policy: DispatchSlots.Policy
        var notBefore: Wall = 0
        var work: @Sendable (StoredDocument) async throws(AutomationError) -> Progress
    }

    private enum Signal: Sendable {
        case tick
        /// Starts what is due in the queues that the signals before it have marked.
        case scan
        case attempted(queue: String, id: String, Progress)
        case ended(queue: String, id: String)
    }

    private static let tick = DispatchSlots.tick
    private static let unordered = DispatchSlots.Policy(concurrency: 16, passesSlowWork: true)
    private static let ordered = DispatchSlots.Policy(concurrency: 1)

    private let automation: Automation
    private let intake: any TaskIntake
    private let clockCheckInterval: Duration
    /// Loaded when the node starts, so that no request waits for the files.
    private let zones = TimeZoneDatabase.current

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
            timing: LeaderDuty.Timing(minimumInterval: Self.tick), progress: false
        ) { _, hasLoggedZones in
            if !hasLoggedZones { logZoneRules() }
            hasLoggedZones = true
            guard let due = earliestDue() else { return .idle }
            let now = automation.now
            guard due <= now else { return .after(min(.microseconds(due - now), clockCheckInterval)) }
            signal.yield(.tick)
            return .sleep(Self.tick)
        }
        await withDiscardingTaskGroup { group in
            group.addTask { await duty.run(on: cluster, logger: automation.logger) }
            group.addTask { await automation.scheduleRewinding.run(on: cluster, logger: automation.logger) }
            var queues: [String: DispatchSlots] = [:]
            // A scan reads every due document, so all signals that arrive during one share the next.
            var marked: Set<String> = []
            for await next in signals {
                var names: Set<String> = []
                let isScanRequested: Bool = !marked.isEmpty
                switch next {
                case .tick:
                    marked.formUnion(automation.log.state.queues(tenant))
                    queues = queues.filter { !$1.isIdle(at: .now) }
                case .attempted(let name, let id, let progress):
                    queues[name]?.record(progress, of: id, at: .now)
                case .ended(let name, let id):
                    queues[name]?.release(id)
                    marked.insert(name)
                case .scan:
                    if cluster.leads, cluster.dutyDelay == nil { names = marked }
                    marked = []
                }
                if !isScanRequested, !marked.isEmpty { signal.yield(.scan) }
                for name in names {
                    for (document, plan) in due(in: name, &queues[name, default: DispatchSlots(at: .now)]) {
                        group.addTask { [work = plan.work, commits = queues[name]?.commits] in
                            let progress = await Task {
                                await PendingCommits.$current.withValue(commits) { await perform(work, on: document) }
                            }.value
                            signal.yield(.attempted(queue: name, id: document.id, progress))
                            if progress != .now { try? await Task.sleep(for: .seconds(1)) }
                            signal.yield(.ended(queue: name, id: document.id))
                        }
                    }
                }
            }
        }
    }

    private func logZoneRules() {
        automation.logger.info(
            "time zone rules for schedules", metadata: ["source": "\(zones.source)", "version": "\(zones.version)"])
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
    private func due(in name: String, _ slots: inout DispatchSlots) -> [(StoredDocument, Plan)] {
        let (state, now) = (automation.log.state, automation.now)
        var due = Array(state.documents(tenant, in: name).prefix { $0.record.dueWall <= now })
        if name == DocumentName.events(from: DocumentName.tasks) {
            // The events of one conversation have the same tag, and are processed one at a time.
            var seen: Set<[String]> = []
            due = due.filter { $0.record.tags.isEmpty || seen.insert($0.record.tags).inserted }
        }
        guard !due.isEmpty, let plan = plan(for: name, in: state), plan.notBefore <= now else { return [] }
        let started = slots.start(among: due.map(\.id), plan.policy, at: .now) { owner(of: due[$0], in: name, state) }
        return started.isEmpty ? [] : due.filter { started.contains($0.id) }.map { ($0, plan) }
    }

    /// Empty in the queues of one integration or receiver, which keep their order.
    private func owner(of document: StoredDocument, in queue: String, _ state: ClusterState) -> String {
        if queue == Schedule.queue { return document.record.tags.first ?? "" }
        guard queue == DocumentName.start else { return document.taskEvent?.createdBy ?? "" }
        return TaskKey(tenant: tenant, id: document.id).flatMap { state.task($0) }?.spec.createdBy ?? ""
    }

    /// Nil if the queue is paused or disabled, or holds no work.
    private func plan(for name: String, in state: ClusterState) -> Plan? {
        let (automation, intake) = (automation, intake)
        if name == DocumentName.start {
            return Plan(policy: Self.unordered) { document throws(AutomationError) in
                try await automation.start(document, intake: intake)
            }
        }
        guard !state.isPaused else { return nil }
        if name == Schedule.queue {
            return Plan(policy: Self.unordered) { document throws(AutomationError) in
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
            let policy = source == DocumentName.tasks ? Self.unordered : Self.ordered
            return Plan(policy: policy) { document throws(AutomationError) in
                try await automation.process(document, intake: intake)
            }
        }
        let lane = Lane(name, in: state)
        let concurrency = lane.isBroken ? 1 : integration?.platform.connector.concurrency ?? 8
        let policy = DispatchSlots.Policy(concurrency: concurrency, interval: integration?.interval ?? .zero)
        return Plan(policy: policy, notBefore: lane.notBefore) { document throws(AutomationError) in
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
            return error.isClusterFault ? .blocked : .failed
        }
    }
}
