import ClusterState
import Egress
package import Integrations
package import JSON
import SwiftProtobuf
import Telemetry
import Threads

enum WebhookOutcome: String, CaseIterable {
    case accepted, duplicate, ignored, unauthorized, malformed
}

extension Automation {
    private static let receiptLifetime = Duration.seconds(72 * 3_600)
    /// So that one transaction stays well below the size of a command.
    private static let eventsPerTransaction: Int = 16
    private static let verifiers = BlockingThreads(name: "amas-webhooks", threads: 2, waiting: 4_096)

    /// The ID of the integration that a webhook's URL names.
    /// - Parameter reference: may be nil if the platform has only one integration.
    package func webhookTarget(_ platform: IntegrationPlatform, _ reference: String?) async throws(AutomationError)
        -> String
    {
        func find(in state: ClusterState) -> [String] {
            guard let reference else {
                return state.documents(.integration).filter { $0.record.tags == [platform.rawValue] }.map(\.id)
            }
            return Integration.registry.find(reference, in: state).flatMap {
                $0.value.platform == platform ? [$0.value.id] : nil
            } ?? []
        }
        var found = find(in: log.state)
        if found.isEmpty { found = find(in: try await log.current()) }
        guard found.count <= 1 else { throw .invalid("integration", "is required, because the platform has several") }
        guard let id = found.first else { throw .notFound("integration") }
        return id
    }

    /// Returns once the webhook's events are committed, or were before.
    /// - Returns: the reply that the platform expects, if any, and how many events were new.
    package func receive(
        _ webhook: Webhook, for id: String
    ) async throws(AutomationError) -> (reply: WebhookReply?, events: Int) {
        // A node that lags would reject a secret that was just stored, or accept one that was just replaced.
        let state = try await log.current()
        let integration = try Integration.registry.get(id, in: state).value
        let account = try await credentials(of: integration, in: state).account(of: integration)
        func count(_ outcome: WebhookOutcome) {
            metrics.webhooks.with(integration.platform.rawValue, outcome.rawValue).increment()
        }
        switch await Self.verifiers.run({ integration.platform.connector.receive(webhook, for: account) }) {
        case nil: throw .unavailable("too many webhooks wait for verification")
        case .unauthorized(let reason):
            count(.unauthorized)
            throw .unauthorized(reason)
        case .malformed(let reason):
            count(.malformed)
            throw .invalid("body", reason)
        case .offer(let secret):
            let isAccepted = try await accept(secret, for: id)
            count(isAccepted ? .ignored : .unauthorized)
            guard isAccepted else { throw .unauthorized("no handshake is open for this integration") }
            return (nil, 0)
        case .events(let all, let reply):
            let events = all.filter { event in event.marker.flatMap { state.document(.receipt, $0) } == nil }
            var stored = 0
            for start in stride(from: 0, to: events.count, by: Self.eventsPerTransaction) {
                stored += try await store(events[start...].prefix(Self.eventsPerTransaction), from: id)
            }
            count(stored > 0 ? .accepted : events.isEmpty ? .ignored : .duplicate)
            return (reply, stored)
        }
    }

    /// - Returns: how many of the events were new.
    private func store(_ events: ArraySlice<InboundEvent>, from id: String) async throws(AutomationError) -> Int {
        // Each failed round means that another node has stored one of the events.
        for _ in 0...events.count {
            let state = log.state
            var (transaction, seen, count) = (Transaction(), Set<String>(), 0)
            for event in events {
                let receipts = event.keys.map { digest(id, $0) }
                guard receipts.allSatisfy({ state.document(.receipt, $0) == nil && !seen.contains($0) }) else {
                    continue
                }
                for receipt in receipts where seen.insert(receipt).inserted {
                    transaction.put(
                        .with { $0.tags = [id] }, in: .receipt, receipt, if: .absent, lifetime: Self.receiptLifetime)
                }
                let entry = EventEntry(
                    type: event.type, data: event.data.mappingStrings(Self.redacted), receivedWall: now)
                let record = DocumentRecord(entry, queue: DocumentName.events(from: id), due: now + Wall(count))
                transaction.put(record, in: .event, "\(id)/\(now.newID("evt"))")
                count += 1
            }
            transaction.command.isNewWork = true
            guard count > 0 else { return 0 }
            if let reason = state.shareRefusal(forIntegration: id) { throw .unavailable(reason) }
            if try await log.commit(transaction) { return count }
        }
        throw .unavailable("the webhook is being stored by another request")
    }

    // MARK: Handshake

    private static func handshake(_ id: String) -> String { "handshake/\(id)" }

    /// Opens the handshake in which a platform offers its signing key, or hands out the key that has arrived, once.
    package func handshake(_ reference: String, by caller: Caller) async throws(AutomationError) -> JSONValue {
        var offer: String?
        try await Integration.registry.change(on: log, by: caller) { state throws(AutomationError) in
            let stored = try Integration.registry.get(reference, in: state)
            var integration = stored.value
            guard integration.platform == .notion else { throw .conflict("only Notion integrations have a handshake") }
            var (credentials, transaction) = (try await credentials(of: integration, in: state), Transaction())
            offer = credentials.offer
            if let offer {
                (credentials.values["webhook_secret"], credentials.offer) = (offer, nil)
                integration.credentialNames = credentials.values.keys.sorted()
                transaction.put(
                    DocumentRecord(integration, tags: stored.document.record.tags), in: .integration, integration.id,
                    if: .as(stored.document))
                transaction.command.secret = try await sealing(credentials, of: integration, in: state)
            } else {
                transaction.require(.integration, integration.id, .as(stored.document))
                transaction.put(DocumentRecord(), in: .status, Self.handshake(integration.id), lifetime: .seconds(600))
            }
            return transaction
        }
        return ["status": offer == nil ? "waiting" : "received", "verification_token": JSONValue(offer)]
    }

    private func accept(_ secret: Secret, for id: String) async throws(AutomationError) -> Bool {
        let state = try await log.current()
        guard let open = state.document(.status, Self.handshake(id)) else { return false }
        let integration = try Integration.registry.get(id, in: state).value
        var (credentials, transaction) = (try await credentials(of: integration, in: state), Transaction())
        credentials.offer = secret.reveal()
        transaction.remove(.status, open.id, if: .as(open))
        transaction.command.secret = try await sealing(credentials, of: integration, in: state)
        guard try await log.commit(transaction) else { throw .unavailable("the integration was modified concurrently") }
        return true
    }
}
