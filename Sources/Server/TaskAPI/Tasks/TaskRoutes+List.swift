import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Logging
import Orchestration
import Storage
import Telemetry

extension TaskRoutes {
    static let listParameters = filters + formatParameters + PageRequest.parameters + [.consistency]

    private static let filters: [QueryParameter] = [statusParameter] + TaskFilter.queryParameters

    private static let statusParameter = QueryParameter(
        "status", "The task's status.", Schemas.word(TaskStatus.allCases.map(\.name)))

    private static let formatParameters: [QueryParameter] = [
        .init(
            "sort", "Newest first. `-failed_at` needs `status=failed` or a filter on failures.",
            ["type": "string", "enum": ["-created_at", "-failed_at"], "default": "-created_at"]),
        .init(
            "detail", "`summary` leaves `parameters`, `agent_results`, `result` and `output` empty.",
            ["type": "string", "enum": ["full", "summary"], "default": "full"]),
        .init("counts", "Also return `status_counts`.", Schemas.boolean),
    ]

    /// `GET /api/v1/tasks`: PostgreSQL merged with the live state, or the live state alone with `partial`.
    func listTasks(_ call: Call) async throws(Problem) -> Answer {
        let query = try TaskListQuery(call, limits, in: cluster.state)
        let state = try await state(for: call)
        let (listing, isPartial) = try await visibleListing(query, state, call)
        let now = moment(in: state)
        let parents = await parentTitles(of: listing.tasks, in: state, readsStore: !isPartial, call)
        var answer = Answer.json(
            JSONWriter.document(capacity: 1 << 14) { json in
                json.object { json in
                    json.name("tasks")
                    json.array(of: listing.tasks) { json, task in
                        let view = task.status.isTerminal ? nil : state.task(task.key)
                        let details = TaskResponse.ListDetails(
                            waiting: view.flatMap { WaitingReason($0, in: state, now: now, workers: workers) },
                            parentTitle: parents[task.execution.parentID ?? ""])
                        TaskResponse(task, listed: details).write(to: &json)
                    }
                    json.field("total", listing.total)
                    json.field("next_cursor", listing.next?.text)
                    json.field("partial", isPartial)
                    guard query.countsStatuses else { return }
                    json.field(
                        "status_counts",
                        object: { json in
                            for status in TaskStatus.allCases {
                                json.name(status.name)
                                json.integer(listing.statusCounts[status.name] ?? 0)
                            }
                        })
                }
            })
        answer.headers[.amasIndex] = state.revision.position
        answer.link(next: listing.next?.text, of: call)
        return answer
    }

    /// The titles by task ID, without those that cannot be read now. A parent has its children's creator, so the policy
    /// has already allowed it.
    private func parentTitles(
        of children: [StoredTask], in state: ClusterState, readsStore: Bool, _ call: Call
    ) async -> [String: String] {
        var filter = TaskFilter(tenant: call.tenant)
        filter.scope = call.caller.scope
        var titles: [String: String] = [:]
        var evicted: Set<String> = []
        for id in Set(children.compactMap(\.execution.parentID)) {
            if let key = TaskKey(tenant: call.tenant, id: id), let parent = state.task(key) {
                if filter.matches(parent) { titles[id] = parent.spec.title }
            } else {
                evicted.insert(id)
            }
        }
        guard readsStore, !evicted.isEmpty, let store = tasks.store else { return titles }
        filter.ids = evicted
        let stored = try? await store.list(TaskListQuery(filter, limit: evicted.count, detail: .summary), over: state)
        for parent in stored?.tasks ?? [] { titles[parent.key.id] = parent.title }
        return titles
    }

    /// Without the tasks that the policy hides, which do not count either.
    private func visibleListing(
        _ query: TaskListQuery, _ state: ClusterState, _ call: Call
    ) async throws(Problem) -> (TaskListing, isPartial: Bool) {
        guard let visibility = visibility(for: call) else { return try await listing(query, state) }
        var query = query
        if let creator = query.filter.createdBy {
            query.filter.hiddenCreators = try await visibility.hidden(among: [creator])
        } else {
            query.filter.hiddenCreators = try await hiddenCreators(visibility, call)
        }
        var (page, isPartial) = try await listing(query, state)
        for _ in 0..<limits.policyPasses {
            // Not everybody is a user: the identity provider alone may vouch for somebody.
            let hidden = try await visibility.hidden(among: page.tasks.map(\.createdBy))
            guard !hidden.isEmpty else { return (page, isPartial) }
            query.filter.hiddenCreators += hidden
            (page, isPartial) = try await listing(query, state)
        }
        page.tasks = try await visibility.shown(page.tasks, of: \.ownership)
        return (page, isPartial)
    }

    private func livePage(_ query: TaskListQuery, _ state: ClusterState) async throws(Problem) -> TaskListing {
        var page = await readPage(query, state)
        // What has left the state since it was looked at has taken its payloads along.
        if case .failure(.gone) = page { page = await readPage(query, cluster.state) }
        do throws(PayloadError) {
            return try page.get()
        } catch {
            throw Problem(error)
        }
    }

    private func readPage(_ query: TaskListQuery, _ state: ClusterState) async -> Result<TaskListing, PayloadError> {
        let byteLimit = limits.pageBytes
        return await state.reading { state in
            Result { () throws(PayloadError) in try LiveTaskList.page(query, of: state, byteLimit: byteLimit) }
        }
    }

    private func listing(_ query: TaskListQuery, _ state: ClusterState) async throws(Problem) -> (
        TaskListing, isPartial: Bool
    ) {
        // Without PostgreSQL nothing leaves the live state.
        guard let store = tasks.store else { return (try await livePage(query, state), false) }
        do throws(StorageError) {
            return (TaskListing(try await store.list(query, over: state)), false)
        } catch {
            guard error.meansPartial else { throw Problem(error) }
            logger.debug("returning a partial task list", metadata: ["error": "\(error)"])
            return (try await livePage(query, state), true)
        }
    }
}

extension TaskListQuery {
    init(_ call: Call, _ limits: APILimits, in state: ClusterState) throws(Problem) {
        self.init(TaskFilter(tenant: call.caller.tenant), limit: limits.pageDefault)
        filter.scope = call.caller.scope
        var reader = QueryParameterReader(query: call.query)
        filter.status = reader.read(
            "status", "must be one of \(TaskStatus.allCases.map(\.name).joined(separator: ", "))"
        ) { text in
            TaskStatus.allCases.first { $0.name == text }
        }
        if filter.status == .waitingApproval {
            filter.idsWithStatus = Set(state.activeTasksWithApproval(tenant: filter.tenant).map(\.id))
        }
        filter.readParameters(from: &reader, in: state)
        let range = 1...limits.pageMaximum
        limit =
            reader.read("limit", "must be a whole number from 1 to \(limits.pageMaximum)") { text in
                Int(digits: text).flatMap { range.contains($0) ? $0 : nil }
            } ?? limit
        let orders: [String: Order] = ["-created_at": .created, "-failed_at": .failed]
        order = reader.read("sort", "must be -created_at or -failed_at") { orders[$0] } ?? order
        if order == .failed, !filter.matchesOnlyFailures {
            reader.problems.append(FieldProblem("sort", "-failed_at needs status=failed or a filter on failures"))
        }
        detail =
            reader.read("detail", "must be full or summary") { ["full": .full, "summary": .summary][$0] } ?? detail
        countsStatuses = reader.read("counts", "must be true or false") { Bool($0) } ?? false
        let offsets = 0...limits.pageOffset
        let offset = reader.read("offset", "must be a whole number from 0 to \(limits.pageOffset)") { text in
            Int(digits: text).flatMap { offsets.contains($0) ? $0 : nil }
        }
        if let offset { start = .offset(offset) }
        if let cursor = reader.read("cursor", "is not a cursor returned by this API", { TaskListCursor(text: $0) }) {
            if call.query["offset"] != nil {
                reader.problems.append(FieldProblem("cursor", "use either cursor or offset, not both"))
            }
            start = .after(cursor)
        }
        guard reader.problems.isEmpty else { throw Problem(.badRequest, fields: reader.problems) }
    }
}
