import ClusterState
package import Egress
package import Integrations
package import JSON

/// A connection to one account on one platform. Its credentials are in the named secret `secretName`.
package struct Integration: Named {
    package static let fields: [Field] = [
        .uniqueName,
        Field("platform", .choice(IntegrationPlatform.allCases.map(\.rawValue)), "Cannot be changed.", required: true),
        Field("config", .object, "The platform's settings."), Field("credentials", .object, "Write-only."), .enabled,
        .team,
    ]
    static var registry: Registry<Integration> { Registry(collection: .integration, limit: 1_000) }

    package var id: String
    /// Without `credentials`.
    package var definition: JSONValue
    var platform: IntegrationPlatform
    var credentialNames: [String]
    var createdBy: String
    var createdWall: Wall
    var updatedWall: Wall

    var ownership: Ownership { Ownership(owner: createdBy, team: definition["team"]?.stringValue ?? "") }
    var secretName: String { "integration.\(id)" }

    var config: Config {
        let values = platform.connector.allSettings.completing(definition["config"] ?? [:])
        let url = values["base_url"]?.stringValue ?? ""
        return Config(baseURL: url.hasSuffix("/") ? String(url.dropLast()) : url, values: values)
    }

    /// Between the starts of two deliveries.
    var interval: Duration { .seconds(60) / Int(config["requests_per_minute"]?.integerValue ?? 60) }
    var timeout: Duration { .seconds(config["timeout_seconds"]?.integerValue ?? 15) }

    /// The settings that say where credentials are sent.
    var addresses: [String: String] {
        Dictionary(
            uniqueKeysWithValues: config.values.members.filter { $0.name.hasSuffix("_url") }.map {
                ($0.name, $0.value.stringValue ?? "")
            })
    }

    func action(_ name: String, field: String = "action") throws(AutomationError) -> Action {
        let actions = platform.connector.actions
        guard let action = actions.first(where: { $0.name == name }) else {
            throw .invalid(field, "\(platform.title) has the actions \(actions.map(\.name).joined(separator: ", "))")
        }
        return action
    }

    func json(in state: ClusterState, publicURL: String, now: Wall) -> JSONValue {
        let lane = Lane(Lane.prefix + id, in: state)
        let status =
            !isEnabled ? "disabled" : lane.isBroken ? "failing" : lane.notBefore > now ? "rate_limited" : "active"
        return [
            "integration_id": .string(id), "name": .string(name), "platform": .string(platform.rawValue),
            "enabled": .bool(isEnabled), "status": .string(status), "config": config.values,
            "credential_names": .array(credentialNames.map(JSONValue.string)),
            "webhook_url": "\(publicURL)/api/v1/integrations/webhooks/\(platform.rawValue)?integration=\(id)",
            "pending_deliveries": JSONValue(state.documents(tenant, in: lane.queue).count { _ in true }),
            "waits_until": JSONValue(time: lane.notBefore > now ? lane.notBefore : nil),
            "team": definition["team"] ?? .null,
            "created_by": .string(createdBy), "created_at": createdWall.json, "updated_at": updatedWall.json,
        ]
    }
}

extension Connector {
    var allSettings: [Field] {
        [
            Field(
                "base_url", .text, "The address of the platform's API.", required: defaultBaseURL == nil,
                default: defaultBaseURL.map(JSONValue.string))
        ] + settings + [
            Field(
                "requests_per_minute", .integer(1...60_000), "How many deliveries may start in a minute.",
                default: JSONValue(requestsPerMinute)),
            Field("timeout_seconds", .integer(1...120), "The time limit for one request.", default: 15),
        ]
    }

    /// What clients need to build forms and rules.
    package var json: JSONValue {
        [
            "platform": .string(platform.rawValue), "title": .string(platform.title), "config": allSettings.json,
            "credentials": credentials.json,
            "actions": .array(
                actions.map {
                    ["name": .string($0.name), "summary": .string($0.summary), "parameters": $0.parameters.json]
                }),
            "events": events.json,
        ]
    }
}

extension [EventType] {
    package var json: JSONValue {
        .array(map { ["name": .string($0.name), "summary": .string($0.summary), "example": $0.example] })
    }
}

extension [Field] {
    fileprivate var json: JSONValue {
        .array(
            map { field in
                let choices: [String] = if case .choice(let words) = field.kind { words } else { [] }
                return [
                    "name": .string(field.name), "type": .string(field.kind.name), "summary": .string(field.summary),
                    "required": .bool(field.isRequired), "default": field.defaultValue ?? .null,
                    "choices": .array(choices.map(JSONValue.string)),
                ]
            })
    }
}

extension EgressPolicy {
    /// Why this URL can never be requested; nil if it may be, or if that depends on its addresses.
    package func objection(to text: String) -> String? {
        do throws(PolicyDenial) {
            try check(try EgressURL(text).endpoint, for: .userTarget)
            return nil
        } catch {
            return "is not an allowed destination: \(error.withRemedy)"
        }
    }
}

extension PolicyDenial {
    var withRemedy: String { setting.map { "\(self); an operator can allow it with \($0)" } ?? description }
}
