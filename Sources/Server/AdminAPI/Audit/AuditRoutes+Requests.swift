import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Logging
import Orchestration
import RaftServer
import Storage
import Telemetry

extension AuditRoutes {
    static let auditParameters: [QueryParameter] = [
        .init("actor", "Who performed the action.", Schemas.string),
        .init("action", "Action name, such as task.create.", Schemas.string),
        .init("resource", "Resource, such as task/task_01….", Schemas.string),
        .init("result", "Result of the action.", Schemas.auditResult),
        .init("occurred_after", "At this time or later.", Schemas.time),
        .init("occurred_before", "Before this time.", Schemas.time),
        .init("limit", "Maximum number of records per page.", PageRequest.limitSchema),
        .init("cursor", "The next_cursor of the previous page.", Schemas.text(matching: "^[0-9]+$", example: "100")),
    ]

    static let verificationParameters: [QueryParameter] = [
        .init(
            "after", "Trust this record and all earlier ones. Use it when PostgreSQL has lost part of the chain.",
            ["type": "integer", "minimum": 0, "maximum": .integer(Int64(greatestAuditNumber))])
    ]

    /// Of JSON's exact integers.
    private static let greatestAuditNumber = 1 << 53

    /// `GET /api/v1/audit`, newest first. Who reads it is written there, too.
    func listAudit(_ call: Call) async throws(Problem) -> Answer {
        let query = try auditQuery(call)
        let state = cluster.state
        var page = try await page(query, state)
        page.entries = try await readable(page.entries, by: .readAudit, call) { entry in
            (nil, AuditLine.member("actor", of: entry.line))
        }
        note(.done, "audit", call)
        let next = page.next.map { "\($0)" }
        var answer = Answer.json { json in
            json.name("records")
            json.array(of: page.entries) { $1.write(to: &$0) }
            json.field("total", state.auditHead.number)
            json.field("next_cursor", next)
            json.field("partial", page.isPartial)
        }
        answer.headers[.amasIndex] = state.revision.position
        answer.link(next: next, of: call)
        return answer
    }

    /// `GET /api/v1/audit/verify`
    func verifyAudit(_ call: Call) async throws(Problem) -> Answer {
        let after = try call.number("after", in: 0...Self.greatestAuditNumber) ?? 0
        guard let auditStore, let identity = ClusterIdentity(cluster.state) else {
            throw Problem(
                .wrongState, "verifying the audit chain requires PostgreSQL, which is not configured on this node")
        }
        // A slip of the operator is no broken chain.
        guard after <= cluster.state.auditHead.persistedNumber else {
            throw Problem(.wrongState, "audit record \(after) has not been written to PostgreSQL yet")
        }
        // The chain publishes the keys of its checkpoints itself.
        let checkpoints = CheckpointReader()
        let verdict: AuditVerdict
        do throws(StorageError) {
            verdict = try await auditStore.verify(
                of: identity, after: UInt64(after),
                against: { [cluster] () async throws(StorageError) in try await Self.committed(cluster) },
                voucher: { checkpoints.voucher(in: $0) })
        } catch {
            throw auditProblem(error)
        }
        if verdict.fault != nil { brokenChains.increment() }
        note(verdict.fault == nil ? .done : .failed, "audit", call)
        return .json { json in
            json.field("sound", verdict.fault == nil)
            json.field("sound_records", verdict.soundRecords)
            json.field("checkpoints", verdict.checkpoints)
            json.field("first_broken", verdict.fault?.number)
            json.field("next_present", verdict.nextPresent)
            json.field("reason", verdict.fault?.reason.rawValue)
            json.field("detail", verdict.fault?.description)
        }
    }

    /// Everything that was written before: only then is a record behind the end one too many.
    private static func committed(_ cluster: any ClusterService) async throws(StorageError) -> ClusterState {
        do throws(RequestError) {
            return try await cluster.read(.strong)
        } catch {
            throw .unavailable(reason: "no quorum: cannot compare with the cluster state")
        }
    }

    // MARK: Parts

    private func page(_ query: AuditQuery, _ state: ClusterState) async throws(Problem) -> AuditPage {
        // Without PostgreSQL nothing leaves the state.
        guard let auditStore, let identity = ClusterIdentity(state) else {
            return query.page(of: state, scanLimit: limits.auditScan)
        }
        do throws(StorageError) {
            let isBehind = try await auditStore.isBehind(state)
            let records = try await auditStore.records(query, of: identity)
            var page = AuditPage(
                entries: records.map { AuditEntry(number: $0.number, line: $0.line, hash: $0.hash) },
                next: records.count == query.limit ? records.last?.number : nil)
            page.isPartial = isBehind
            return page
        } catch {
            guard error.meansPartial else { throw auditProblem(error) }
            logger.debug("returning a partial audit list", metadata: ["error": "\(error)"])
            var page = query.page(of: state, scanLimit: limits.auditScan)
            page.isPartial = true
            return page
        }
    }

    private func auditProblem(_ error: StorageError) -> Problem {
        var problem = Problem(error)
        if error.meansPartial { problem.detail = "cannot read the audit chain from PostgreSQL: \(error)" }
        return problem
    }

    private func auditQuery(_ call: Call) throws(Problem) -> AuditQuery {
        var after: UInt64?
        if let cursor = call.query["cursor"] {
            guard let number = UInt64(digits: cursor), number > 0 else {
                throw .badRequest("cursor", "is not a cursor returned by this API")
            }
            after = number
        }
        var query = AuditQuery(.newestFirst, limit: try call.limit(limits), after: after)
        query.tenant = call.caller.tenant
        query.actor = call.query["actor"]
        query.action = call.query["action"]
        query.resource = call.query["resource"]
        if let word = call.query["result"] {
            guard let result = Self.auditResults.first(where: { $0.name == word }) else {
                throw .badRequest("result", "must be one of \(Self.auditResults.map(\.name).joined(separator: ", "))")
            }
            query.result = result
        }
        query.from = try call.time("occurred_after")
        query.to = try call.time("occurred_before")
        return query
    }

    static let auditResults: [ActResultCode] = [.done, .refused, .failed]
}
