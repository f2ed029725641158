import ClusterState
import Egress
import Integrations
package import JSON
import Secrets
import SwiftProtobuf

/// Where a task's end is reported, per Standard Webhooks.
struct Callback: Codable, Sendable {
    var url: String
    /// The named secret that signs it; empty for the cluster's keys.
    var secret: String
    var user: String

    var queue: String { Lane.prefix + digest((try? EgressURL(url))?.endpoint.description ?? "", user) }

    /// Anything but success is retried, except 410, with which a receiver asks for no more.
    static func verdict(on response: PlatformResponse, now: Int64) -> Verdict {
        switch response.status {
        case 200..<300: .accepted
        case 410: .refused("the receiver responded with 410 Gone")
        case 429: .limited(seconds: response.retryAfter(now: now))
        default: .unknown("the receiver responded with status \(response.status)")
        }
    }
}

extension Automation {
    private static let signingPurpose: String = "callback signing key"

    /// Whether so many of a user's callbacks wait for this receiver that more could stop other users' submissions.
    package func hasBacklog(ofCallbacksTo url: String, by user: String) -> Bool {
        let state = log.state
        return state.exceedsShare(with: state.documents(tenant, in: Callback(url: url, secret: "", user: user).queue))
    }

    func callback(for event: EventRecord, _ task: TaskAutomation, eventID: String) -> Delivery {
        let type = TaskEvents.name(of: event.kind)
        let data: JSONValue = [
            "task_id": .string(event.taskID), "status": .string(TaskEvents.status(after: event.kind)),
            "summary": .string(event.summary), "attempt": JSONValue(Int(event.attempt)),
            "quality_score": event.hasQualityPpm ? .number(Double(event.qualityPpm) / 1e6) : .null,
            "duration_seconds": .number(Double(event.durationMilliseconds) / 1e3),
            "error": JSONValue(event.hasFailure ? TaskEvents.error(event.failure) : nil),
            "result_url": "\(publicURL)/api/v1/tasks/\(event.taskID)",
        ]
        var delivery = Delivery(
            to: nil, action: type,
            parameters: ["type": .string(type), "timestamp": event.occurredWall.json, "data": data],
            marker: digest(event.taskID, eventID), source: "task/\(event.taskID)", taskID: event.taskID, now: now)
        let user = log.state.task(id: event.taskID)?.grant.user ?? event.ownership.assignee ?? event.createdBy
        delivery.callback = Callback(url: task.callbackURL, secret: task.callbackSecret, user: user)
        delivery.taskOwnership = event.ownership
        if event.kind != .taskCancelled || !event.assignee.isEmpty { delivery.requester = chooser(of: task, event) }
        return delivery
    }

    /// The user and the key that have chosen the receiver. It gets no result once either has lost access.
    private func chooser(of task: TaskAutomation, _ event: EventRecord) -> Owner {
        guard task.callbackUser.isEmpty else { return Owner(name: task.callbackUser, team: event.team) }
        // An event from before `ClusterState.assigneesSince` names no key.
        let key = task.callbackKey.isEmpty ? log.state.task(id: event.taskID)?.spec.apiKey : task.callbackKey
        return Owner(name: event.createdBy, apiKey: key, team: event.team)
    }

    func request(for callback: Callback, _ delivery: Delivery) async throws(AutomationError) -> (
        Endpoint, PlatformRequest
    ) {
        guard let url = try? EgressURL(callback.url) else { throw .invalid("callback_url", "is not a URL") }
        let (body, id) = (delivery.parameters.written(), "msg_\(delivery.marker)")
        let signature: [HTTPHeader]
        if callback.secret.isEmpty {
            signature = StandardWebhook.headers(
                id: id, time: now.seconds, body: body, seeds: try await seeds(), url: callback.url)
        } else {
            guard let record = log.state.secret(tenant: tenant, name: callback.secret),
                record.isUsable(by: callback.user), log.state.revocation(of: record, tenant: tenant) == nil,
                record.origin == url.endpoint.description
            else { throw .invalid("callback_secret", "was deleted, or can no longer be used for this URL") }
            let secret = try await open(record, named: callback.secret)
            signature = StandardWebhook.headers(
                id: id, time: now.seconds, body: body, secret: secret, url: callback.url)
        }
        let headers = signature + [HTTPHeader("Content-Type", "application/json")]
        return (url.endpoint, PlatformRequest(.post, url.pathAndQuery, headers: headers, body: body))
    }

    /// The public keys that verify callbacks without a secret, the newest first.
    package func callbackKeys() async throws(AutomationError) -> JSONValue {
        do throws(AutomationError) {
            return ["keys": .array(try await seeds().map { .string(StandardWebhook.publicKey(seed: $0)) })]
        } catch .unavailable(let reason) {
            throw .conflict(reason)
        }
    }

    /// The newest keys, so that a receiver has time to learn a new one.
    private func seeds() async throws(AutomationError) -> [[UInt8]] {
        do throws(SecretError) {
            return Array(try await vault.derivedKeys(for: Self.signingPurpose).prefix(3))
        } catch {
            throw .unavailable(error.description)
        }
    }
}
