package import APICore
import Access
package import ClusterState
import FoundationEssentials
package import JSON
import Orchestration
import RaftServer
import SwiftProtobuf

extension Customer {
    package static let expectation =
        "must be 1 to \(labelBytes) bytes long, without control characters, and not . or .."
}

extension Schemas {
    package static let customer = text(matching: "^[^\\x00-\\x1f\\x7f-\\x9f]{1,\(Customer.labelBytes)}$", example: "42")
}

extension QueryParameter {
    package static let customerFilter = QueryParameter("customer", "Only those of this customer.", Schemas.customer)
    package static let customerOwner = [
        QueryParameter("customer_user", "With `customer`: only this user's customer.", Schemas.string),
        QueryParameter("customer_team", "With `customer`: only this team's customer.", Schemas.string),
    ]
    package static let customerOfFile = QueryParameter(
        "customer", "The customer whose erasure deletes it.", Schemas.customer)
    package static let teamOfCustomer = QueryParameter(
        "team", "The team that owns the customer. Default: the caller owns it.", Schemas.teamName)
}

extension BodyFields {
    package mutating func customer() -> String? {
        guard let label = text("customer", 1...Customer.labelBytes) else { return nil }
        if !Customer.isValid(label: label) { refuse("customer", Customer.expectation) }
        return label
    }
}

extension Call {
    /// The query parameter `customer`.
    package func customerLabel() throws(Problem) -> String? {
        guard let label = query["customer"] else { return nil }
        guard Customer.isValid(label: label) else { throw .badRequest("customer", Customer.expectation) }
        return label
    }

    /// The label with the owner in `customer_user` or `customer_team`; nil without either.
    package func customer(_ label: String) throws(Problem) -> Customer? {
        let user = query["customer_user"]
        let team = query["customer_team"]
        guard user == nil || team == nil else {
            throw .badRequest("customer_team", "use either customer_team or customer_user, not both")
        }
        return (user ?? team) == nil ? nil : Customer(label, user: user ?? "", team: team ?? "")
    }
}

extension RequestHandler {
    /// Makes sure that the cluster has the key for the digests in its ledger and its audit chain, if its version has one.
    package func createDigestKey() async throws(Problem) {
        guard cluster.state.supportsChats, !cluster.state.hasDigestKey else { return }
        var command = DigestKeyCreated()
        command.key = Data((0..<ClusterState.digestKeyBytes).map { _ in UInt8.random(in: .min ... .max) })
        do throws(RequestError) {
            _ = try await cluster.propose(.digestKeyCreated(command), tenant: Cluster.defaultTenant, act: nil)
        } catch {
            throw Problem(write: error)
        }
    }

    package func requireCustomers() async throws(Problem) {
        try cluster.state.require(version: ClusterState.chatsSince, for: "a customer")
        try await createDigestKey()
    }

    /// The customer of an upload. No command stores an upload, so this read is what keeps it out during an erasure.
    /// - Parameter conversation: gives the owner. Without it, the query's team or the caller is the owner.
    package func customerOfFile(_ call: Call, in conversation: ConversationName? = nil) async throws(Problem)
        -> Customer?
    {
        guard let label = try call.customerLabel() else { return nil }
        try await requireCustomers()
        var customer = Customer(label, user: call.caller.name, team: "")
        if let conversation {
            customer = Customer(label, of: conversation)
        } else if let name = call.query["team"] {
            customer = Customer(label, user: "", team: try team(JSONNode(.string(name)), call))
        }
        guard try await !newest().isErasing(customer, tenant: call.tenant) else {
            throw Problem(Rejection.conversation(.customerErasing))
        }
        return customer
    }
}

extension TaskSubmission {
    /// The label that a new token of a conversation gets: the given one, or else the conversation's.
    package func customer(_ label: String?, of name: ConversationName, _ call: Call) async throws(Problem) -> String {
        guard let label else { return cluster.state.conversation(named: name, tenant: call.tenant)?.customer ?? "" }
        try await requireCustomers()
        let known = try await fileAccess.conversations.find(name, tenant: call.tenant, in: newest())?.record.customer
        guard known == nil || known == "" || known?.utf8.elementsEqual(label.utf8) == true else {
            throw Problem(Rejection.conversation(.otherCustomer))
        }
        return label
    }

    /// Gives the label of a draft its owner: the conversation's, or the team that the request names, or the caller.
    func resolveCustomer(in spec: inout TaskSpec, of request: TaskRequest, _ call: Call) async throws(Problem) {
        guard spec.hasCustomer else { return }
        try await requireCustomers()
        if let name = request.conversation {
            spec.customer = Customer(spec.customer.label, of: name)
        } else if request["team"]?.stringValue?.isEmpty == false, !spec.team.isEmpty {
            spec.customer.team = spec.team
        } else {
            spec.customer.user = call.caller.name
        }
    }
}
