import Access
import ClusterState
package import Integrations
package import JSON
import SwiftProtobuf

/// An action that a user, a rule or a step wants performed.
struct ActionRequest: Sendable {
    var integration: Integration
    var action: String
    var parameters: JSONValue
    var source: String
    var taskID: String?
    /// The same for a repetition of this request, and for nothing else.
    var identity: String
    /// Among an integration's deliveries with the same action and key, only the first is performed.
    var dedupeKey: String?
}

extension Automation {
    package static let triggerFields: [Field] = [
        Field("action", .text, "One of the platform's actions.", required: true),
        Field("parameters", .object, "The action's parameters."),
        Field("dedupe_key", .text, "A later request for this action with the same key returns the first delivery."),
    ]
    static let keyLifetime = Duration.seconds(400 * 86_400)
    private static let parametersBytes: Int = 512 << 10

    /// Checks the request, and returns the delivery for it.
    func delivery(for request: ActionRequest) throws(AutomationError) -> Delivery {
        let (integration, parameters) = (request.integration, request.parameters)
        let action = try integration.action(request.action)
        try action.parameters.faults(in: parameters, named: "parameters").check()
        guard parameters.written().count <= Self.parametersBytes else {
            throw .invalid("parameters", "must be at most \(Self.parametersBytes >> 10) KiB")
        }
        let key = request.dedupeKey ?? Self.findingKey(parameters)
        let delivery = Delivery(
            to: integration, action: action.name, parameters: parameters,
            marker: digest(integration.id, action.name, key ?? "", key == nil ? request.identity : ""),
            source: request.source, taskID: request.taskID,
            receiptLifetime: key == nil ? Delivery.historyLifetime : Self.keyLifetime, now: now)
        // Connectors choose between requests by which credentials exist, and need their values only to sign.
        let names = Credentials(
            values: Dictionary(uniqueKeysWithValues: integration.credentialNames.map { ($0, "unused") }))
        let input = ActionInput(
            config: integration.config, parameters: action.parameters.completing(parameters), marker: delivery.marker,
            since: now.seconds, now: now.seconds, account: names.account(of: integration))
        if case .refused(let reason) = action.perform(input) { throw .invalid("parameters", reason) }
        return delivery
    }

    /// One finding in one repository is reported once, at whatever commit or in whatever upload it is found.
    private static func findingKey(_ parameters: JSONValue) -> String? {
        guard let fingerprint = parameters["finding"]?["fingerprint"]?.stringValue, !fingerprint.isEmpty else {
            return nil
        }
        let target = parameters["target"]?.stringValue ?? ""
        let place = target.hasPrefix("upload:") ? "upload" : String(target.prefix { $0 != "#" })
        return digest(fingerprint, place, parameters["project"]?.stringValue ?? "")
    }

    /// Commits the delivery unless its marker is known.
    /// - Returns: its ID, or that of the earlier one.
    func enqueue(_ delivery: Delivery, act: Act, idempotency: IdempotencyKey? = nil) async throws(AutomationError)
        -> String
    {
        if let id = delivery.integrationID, let reason = log.state.shareRefusal(forIntegration: id) {
            // A repeated request adds nothing, and still gets the first delivery.
            let isRepeated: Bool = idempotency.map { log.state.knows($0, tenant: tenant) } ?? false
            guard isRepeated || log.state.document(.receipt, delivery.marker) != nil else { throw .unavailable(reason) }
        }
        var (transaction, act) = (Transaction(), act)
        delivery.create(in: &transaction)
        (transaction.command.isNewWork, act.resource) = (true, "delivery/\(delivery.id)")
        if let idempotency { transaction.command.idempotency = idempotency }
        do throws(AutomationError) {
            if try await log.commit(transaction, act: act) { return delivery.id }
        } catch .rejected(.repeated(let id)) {
            return id
        }
        guard let id: String = log.state.document(.receipt, delivery.marker)?.decoded() else {
            throw .unavailable("the delivery was modified concurrently")
        }
        return id
    }

    /// The delivery once it is no longer open, or when the time has passed; nil if it has left the history.
    func awaited(_ id: String, for duration: Duration) async -> Stored<Delivery>? {
        let end = ContinuousClock.now + duration
        while let document = log.state.document(.delivery, id) {
            let isOpen = document.record.queue.hasPrefix(Lane.prefix)
            if isOpen, ContinuousClock.now < end, (try? await Task.sleep(for: .milliseconds(25))) != nil { continue }
            return document.decoded().map { Stored(value: $0, document: document) }
        }
        return nil
    }

    package func trigger(
        _ reference: String, _ body: JSONValue, by caller: Caller
    ) async throws(AutomationError) -> JSONValue {
        let integration = try Integration.registry.get(reference, in: try await log.current()).value
        try Self.triggerFields.faults(inBody: body).check()
        let request = ActionRequest(
            integration: integration, action: body["action"]?.stringValue ?? "",
            parameters: JSONValue(pairs: body["parameters"]?.members ?? []), source: "user/\(caller.principal.name)",
            identity: now.newID("request"), dedupeKey: body["dedupe_key"]?.stringValue)
        var delivery = try delivery(for: request)
        delivery.requester = Owner(caller.principal.grant(in: log.state))
        let id = try await enqueue(delivery, act: caller.act, idempotency: caller.idempotency)
        guard let stored = await awaited(id, for: .zero) else {
            throw .conflict("it is a duplicate of \(id), which is no longer in the history")
        }
        return stored.json
    }

    package func delivery(_ id: String, waiting duration: Duration) async -> JSONValue? {
        await awaited(id, for: duration)?.json
    }

    /// The newest first.
    package func deliveries(
        integration reference: String?, status: Delivery.Status?, task: String?
    ) async throws(AutomationError) -> Listing {
        let state = try await log.current()
        let id = try reference.map { reference throws(AutomationError) in
            reference == Delivery.callback ? reference : try Integration.registry.get(reference, in: state).value.id
        }
        let wanted = [status?.rawValue, id, task]
        let matching = state.documents(.delivery).filter { zip(wanted, $0.record.tags).allSatisfy { $0 ?? $1 == $1 } }
        return Listing(ids: matching.map(\.id).reversed()) { id in
            state.document(.delivery, id).flatMap {
                $0.decoded(Delivery.self)?.json(due: $0.record.dueWall, isFull: task != nil)
            } ?? .null
        }
    }

    package func delivery(_ id: String) async throws(AutomationError) -> JSONValue { try await stored(id).json }

    /// Sends a delivery that has ended again, with the same marker.
    package func redeliver(_ id: String, by caller: Caller) async throws(AutomationError) -> JSONValue {
        try await decide(id, by: caller) { delivery, transaction throws(AutomationError) in
            guard !delivery.isOpen else { throw .conflict("the delivery is still \(delivery.status.rawValue)") }
            if delivery.status == .delivered { (delivery.progress, delivery.result) = (nil, nil) }
            (delivery.status, delivery.doubtWall, delivery.error) = (.pending, nil, nil)
            (delivery.setbacks, delivery.startedWall) = (0, now)
            if delivery.callback == nil {
                let holder: String? = log.state.document(.receipt, delivery.marker)?.decoded()
                guard holder ?? id == id else { throw .conflict("\(holder ?? "") has taken this delivery's place") }
                delivery.storeReceipt(in: &transaction, if: holder == nil ? .absent : .none)
            }
        }
    }

    /// Ends a pending or uncertain delivery without sending it.
    package func resolve(_ id: String, isDelivered: Bool, by caller: Caller) async throws(AutomationError) -> JSONValue
    {
        try await decide(id, by: caller) { delivery, transaction throws(AutomationError) in
            guard delivery.status == .uncertain || delivery.status == .pending else {
                throw .conflict("the delivery is \(delivery.status.rawValue), not pending or uncertain")
            }
            (delivery.status, delivery.doubtWall) = (isDelivered ? .delivered : .failed, nil)
            delivery.error = isDelivered ? nil : "discarded by \(caller.principal.name)"
            if delivery.freesKey { transaction.remove(.receipt, delivery.marker) }
        }
    }

    private func decide(
        _ id: String, by caller: Caller, _ change: (inout Delivery, inout Transaction) throws(AutomationError) -> Void
    ) async throws(AutomationError) -> JSONValue {
        var (old, others, transaction) = (try await stored(id), Transaction(), Transaction())
        if let key = caller.idempotency {
            if log.state.knows(key, tenant: tenant) { return old.json }
            transaction.command.idempotency = key
        }
        try change(&old.value, &others)
        old.value.updatedWall = now
        old.value.store(in: &transaction, due: now, if: .as(old.document))
        transaction.command.changes += others.command.changes
        do throws(AutomationError) {
            guard try await log.commit(transaction, act: caller.act(on: "delivery/\(id)")) else { throw .contended }
        } catch .rejected(.repeated) {}
        return try await delivery(id)
    }

    private func stored(_ id: String) async throws(AutomationError) -> Stored<Delivery> {
        guard let document = try await log.current().document(.delivery, id),
            let delivery = document.decoded(Delivery.self)
        else { throw .notFound("delivery") }
        return Stored(value: delivery, document: document)
    }
}

/// A long list, of which only one page is decoded.
package struct Listing: Sendable {
    package let ids: [String]
    package let json: @Sendable (String) -> JSONValue
}

extension Stored<Delivery> {
    fileprivate var json: JSONValue { value.json(due: document.record.dueWall, isFull: true) }
}
