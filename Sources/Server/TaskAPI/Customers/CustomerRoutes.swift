package import APICore
package import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
import Orchestration
import RaftServer
import SwiftProtobuf
import Telemetry

/// Starts the erasure of a customer, and reports it.
package struct CustomerRoutes: RouteGroup, RequestHandler {
    private static let defaultWaitSeconds: UInt64 = 20
    private static let poll = Duration.milliseconds(50)

    private static let shape = ResponseShape<CustomerErasure>([
        .string("status") { $0.finishedWall == 0 ? "erasing" : "finished" }
            .documented(as: Schemas.word(["erasing", "finished"])),
        .time("started_at") { WallTime(unsigned: $0.startedWall) },
        .nullableTime("finished_at") { $0.finishedWall == 0 ? nil : WallTime(unsigned: $0.finishedWall) },
        .integer("conversations") { $0.counts.conversations },
        .integer("tasks") { $0.counts.tasks }.described("The tasks and turns that had the customer's label."),
        .integer("files") { $0.counts.files }.described("Files and uploads."),
        .integer("tokens") { $0.counts.tokens },
    ])

    package let context: APIContext
    private let submission: TaskSubmission

    package init(_ context: APIContext, submission: TaskSubmission) {
        self.context = context
        self.submission = submission
    }

    package var schemas: [NamedSchema] { [("CustomerErasure", Self.shape.schema)] }
    package var parameters: [ParameterDescription] {
        [.init("customer_id", "The customer's label, percent-encoded.", Schemas.customer)]
    }

    package var routes: [Route] {
        let path = "/api/v1/customers/{customer_id}"
        let owner = [
            QueryParameter.teamOfCustomer,
            QueryParameter("user", "The user who owns the customer.", Schemas.text(1...Limits.version1.principalBytes)),
        ]
        let traits = RouteTraits(log: .failures)
        return [
            Route(
                method: .delete, path: path, access: .needs(.deleteTasks), traits: traits, operation: "erase_customer",
                summary:
                    "Erase a customer's conversations, tasks, files and tokens, and wait for that. Safe to repeat.",
                query: owner, headers: ["Prefer"],
                responses: [
                    .init(200, "The erasure has finished.", schema: "CustomerErasure"),
                    .init(202, "The erasure goes on; follow it with GET.", schema: "CustomerErasure"),
                ], handler: erase),
            Route(
                method: .get, path: path, access: .needs(.deleteTasks), traits: traits,
                operation: "read_customer_erasure",
                summary: "Get the running erasure of a customer, or one that has finished in the last hour.",
                query: owner, headers: ["Prefer"], responses: [.init(200, "The erasure.", schema: "CustomerErasure")],
                handler: read),
        ]
    }

    private func erase(_ call: Call) async throws(Problem) -> Answer {
        let seconds = try call.wait(limits: limits) ?? Self.defaultWaitSeconds
        var command = CustomerErasureStarted()
        command.customer = try await authorizedCustomer(call)
        command.requestedBy = call.caller.name
        try await requireCustomers()
        let outcome: Outcome
        do throws(RequestError) {
            outcome = try await propose(.customerErasureStarted(command), for: call)
        } catch {
            throw Problem(write: error)
        }
        if case .rejected(let rejection) = outcome { throw refusal(rejection) }
        let erasure = try await erasure(of: command.customer, waiting: seconds, call)
        return .json(status: erasure.finishedWall == 0 ? 202 : 200) { Self.shape.writeFields(of: erasure, to: &$0) }
    }

    private func read(_ call: Call) async throws(Problem) -> Answer {
        let seconds = try call.wait(limits: limits) ?? 0
        let customer = try await authorizedCustomer(call)
        _ = try await newest()
        let erasure = try await erasure(of: customer, waiting: seconds, call)
        return .json { Self.shape.writeFields(of: erasure, to: &$0) }
    }

    private func erasure(of customer: Customer, waiting seconds: UInt64, _ call: Call) async throws(Problem)
        -> CustomerErasure
    {
        let deadline = ContinuousClock.now + .seconds(seconds)
        while cluster.state.isErasing(customer, tenant: call.tenant), ContinuousClock.now < deadline {
            do { try await Task.sleep(for: Self.poll) } catch { break }
        }
        guard let erasure = cluster.state.erasure(of: customer, tenant: call.tenant) else {
            throw Problem(.notFound, "no erasure of this customer is running or has finished in the last hour")
        }
        return erasure
    }

    /// It needs what the deletion of one of its owner's conversations needs.
    private func authorizedCustomer(_ call: Call) async throws(Problem) -> Customer {
        guard Customer.isValid(label: call.parameters[0]) else {
            throw .badRequest("customer_id", Customer.expectation)
        }
        let owner = try call.conversationOwner()
        try await submission.requireAccess(to: owner, for: [.deleteTasks], call)
        return Customer(call.parameters[0], of: owner)
    }
}
