package import APICore
import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
package import Orchestration
import RaftServer
import Storage
import Telemetry

/// Lets a cluster continue whose data directories are older than PostgreSQL.
package struct RollbackRoutes: RouteGroup, RequestHandler {
    package let context: APIContext
    /// Nil without PostgreSQL.
    private let check: RollbackCheck?

    package init(_ context: APIContext, check: RollbackCheck?) {
        self.context = context
        self.check = check
    }

    package var schemas: [NamedSchema] {
        let change = Schemas.record([
            "time": Schemas.time, "actor": Schemas.string, "action": Schemas.string, "resource": Schemas.string,
        ])
        return [
            ("RollbackRequest", Schemas.object(["dry_run": Schemas.boolean], isClosed: true)),
            (
                "RollbackPlan",
                Schemas.record([
                    "generation": Schemas.integer, "finished_tasks": Schemas.integer,
                    "undone": Schemas.list(of: change),
                ])
            ),
        ]
    }

    package var routes: [Route] {
        [
            Route(
                method: .post, path: "/api/v1/cluster/accept-rollback", access: .needs(.changeCluster),
                traits: RouteTraits(requestClass: .waiting), operation: "accept_rollback",
                summary: "Continue from data directories that are older than PostgreSQL, as after a restore.",
                body: .json(schema: "RollbackRequest", isOptional: true),
                responses: [
                    .init(200, "The new generation, and the changes that are undone.", schema: "RollbackPlan"),
                    .init(409, "The cluster has not detected a rollback.", schema: "Problem"),
                ], handler: accept)
        ]
    }

    private func accept(_ call: Call) async throws(Problem) -> Answer {
        var fields = try BodyFields(of: call, known: ["dry_run"], limits)
        let isDryRun = fields.flag("dry_run") == true
        try fields.check()
        guard let check else { throw Problem(.wrongState, "this node has no postgres.url") }
        let act = call.act("cluster").redacted
        let plan: RollbackPlan = try await Problem.offLoop {
            do throws(RollbackError) {
                return isDryRun ? try await check.plan() : try await check.accept(act)
            } catch {
                throw Problem(error)
            }
        }
        return .json { json in
            json.field("generation", Int(plan.generation))
            json.field("finished_tasks", plan.laterOutcomes.count(where: \.hasFinished))
            json.name("undone")
            json.array(of: plan.undone) { json, line in
                json.object { json in
                    let microseconds = AuditLine.member("time_us", of: line).flatMap { Int64($0) } ?? 0
                    json.field("time", WallTime(microsecondsSince1970: microseconds).rfc3339)
                    json.field("actor", AuditLine.member("actor", of: line) ?? "")
                    json.field("action", AuditLine.member("action", of: line) ?? "")
                    json.field("resource", AuditLine.member("resource", of: line) ?? "")
                }
            }
        }
    }
}

extension Problem {
    fileprivate init(_ error: RollbackError) {
        switch error {
        case .notRolledBack:
            self.init(.wrongState, "there is nothing to accept: the cluster has not found PostgreSQL ahead of its log")
        case .conflict: self.init(.wrongState, "another request has changed the rollback; check /api/v1/health")
        case .noGenerationLeft: self.init(.wrongState, "the cluster is in the highest possible generation")
        case .read(.noQuorum), .read(.cutOff): self.init(.noQuorum, "accepting a rollback needs a quorum")
        case .read(let cause): self.init(read: cause)
        case .write(let cause): self.init(write: cause)
        case .store(let cause): self.init(.storeUnavailable, "cannot read PostgreSQL: \(cause)")
        }
    }
}
