package import APICore
package import APISupport
import Access
import ClusterState
import HTTPTypes
import JSON
package import Orchestration
import RaftServer
import Storage
import SwiftProtobuf
import Telemetry

/// Starts the erasure of a customer, and reports it.
package struct CustomerRoutes: RouteGroup, RequestHandler {
    /// The load balancer gives a request without `Prefer: wait` six seconds.
    private static let defaultWaitSeconds: UInt64 = 4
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
    private let reader: ConversationReader

    package init(_ context: APIContext, submission: TaskSubmission, journal: JournalRecorder) {
        self.context = context
        self.submission = submission
        reader = ConversationReader(context, journal: journal)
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
                    .init(409, "It names no owner, and only another owner has this customer.", schema: "Problem"),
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
        try await refuseLikelyWrongOwner(of: command.customer, call)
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

    /// The lists show a label under all owners. An erasure that took the wrong one by default would report success.
    private func refuseLikelyWrongOwner(of customer: Customer, _ call: Call) async throws(Problem) {
        guard call.query["team"] == nil, call.query["user"] == nil, call.caller.reachesAllTasks,
            call.caller.may(.readTasks)
        else { return }
        let state = try await newest()
        guard state.erasure(of: customer, tenant: call.tenant) == nil else { return }
        var visible = ConversationFilter(tenant: call.tenant)
        visible.customer = customer.label
        visible.owners = call.caller.scope
        var own = visible
        own.owner = customer.ownership
        guard try await firstConversation(own, in: state) == nil,
            let other = try await firstConversation(visible, in: state),
            (try? await submission.requireAccess(to: other, for: [.executeTasks, .readTasks], call)) != nil
        else { return }
        let owner = other.team.isEmpty ? "the user \(other.user)" : "the team \(other.team)"
        throw Problem(
            .wrongState, "you have no conversation of this customer, but \(owner) has; name the owner with team or user"
        )
    }

    private func firstConversation(_ filter: ConversationFilter, in state: ClusterState) async throws(Problem)
        -> ConversationName?
    {
        let page = try await Problem.offLoop { try await reader.list(filter, from: nil, limit: 1, in: state) }
        return page.conversations.first?.record.name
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
