import Access
import ClusterState
import Egress
import Integrations
package import JSON
import SwiftProtobuf
import TextEncoding

extension Automation {
    package func integrations() async throws(AutomationError) -> Listing {
        let (state, now) = (try await log.current(), now)
        return Integration.registry.listing(in: state) { [publicURL] in
            $0.json(in: state, publicURL: publicURL, now: now)
        }
    }

    package func integration(_ reference: String) async throws(AutomationError) -> JSONValue {
        let state = try await log.current()
        return try Integration.registry.get(reference, in: state).value.json(in: state, publicURL: publicURL, now: now)
    }

    /// Creates an integration, or changes the given fields of one.
    package func saveIntegration(
        _ body: JSONValue, changing reference: String?, by caller: Caller
    ) async throws(AutomationError) -> JSONValue {
        let id = try await Integration.registry.change(on: log, by: caller) { state throws(AutomationError) in
            let old = try reference.map { reference throws(AutomationError) in
                try Integration.registry.get(reference, in: state)
            }
            var (integration, isMoved) = try changed(old?.value, by: body, caller: caller)
            var credentials = Credentials(values: [:])
            // A new address must not receive the stored credentials.
            if let old = old?.value, !isMoved {
                do throws(AutomationError) {
                    credentials = try await self.credentials(of: old, in: state)
                } catch .conflict where body["credentials"] != nil {}
            }
            if let given = body["credentials"], given != .null {
                try update(&credentials, with: given, integration.platform)
            }
            try integration.platform.connector.problems(with: credentials.account(of: integration)).check()
            integration.credentialNames = credentials.values.keys.sorted()
            let record = DocumentRecord(integration, tags: [integration.platform.rawValue])
            var transaction = try Integration.registry.save(integration, as: record, replacing: old, in: state)
            transaction.command.secret = try await sealing(credentials, of: integration, in: state)
            let lane = Lane(Lane.prefix + integration.id, in: state)
            lane.closeBreaker(in: &transaction)
            if body["credentials"] != nil { lane.liftLimit(in: &transaction) }
            return transaction
        }
        return try await integration(id)
    }

    /// - Returns: also whether the change sends credentials to another address.
    private func changed(
        _ old: Integration?, by body: JSONValue, caller: Caller
    ) throws(AutomationError) -> (Integration, isMoved: Bool) {
        var definition = try caller.settingTeam(
            in: (old?.definition ?? [:]).merging(body), from: body, old?.definition, log.state)
        try Integration.fields.checkDefinition(definition)
        guard let platform = definition["platform"]?.stringValue.flatMap(IntegrationPlatform.init),
            platform == old?.platform ?? platform
        else { throw .invalid("platform", "cannot be changed") }
        let config = (old?.definition["config"] ?? [:]).merging(body["config"] ?? [:])
        try platform.connector.allSettings.faults(in: config, named: "config").check()
        definition = definition.merging(["config": config, "credentials": .null])
        let integration = Integration(
            id: old?.id ?? now.newID("int"), definition: definition, platform: platform, credentialNames: [],
            createdBy: old?.createdBy ?? caller.principal.name, createdWall: old?.createdWall ?? now, updatedWall: now)
        let moved = integration.addresses.filter { old?.addresses[$0.key] != $0.value }
        try moved.sorted { $0.key < $1.key }.compactMap { name, url in
            let objection =
                url.contains("?") || url.contains("#")
                ? "must have no query or fragment" : client.policy.objection(to: url)
            // A default that these credentials never use must not stand in the way.
            return name == "base_url" || config[name] != nil ? objection.map { FieldFault("config.\(name)", $0) } : nil
        }.check()
        let isMoved = old != nil && old?.addresses != integration.addresses
        let given = body["credentials"]?.objectValue ?? [:]
        let missing = (old?.credentialNames ?? []).filter { given[$0] == nil }
        guard !isMoved || missing.isEmpty else {
            throw .invalid(
                "credentials",
                "must all be given again when an address in config changes; missing: \(missing.joined(separator: ", "))"
            )
        }
        return (integration, isMoved)
    }

    private func update(
        _ credentials: inout Credentials, with given: JSONValue, _ platform: IntegrationPlatform
    ) throws(AutomationError) {
        let all = JSONValue(members: credentials.values.mapValues(JSONValue.string)).merging(given)
        try platform.connector.credentials.faults(in: all, named: "credentials").check()
        let values = all.members.compactMap { name, value in value.stringValue.map { (name, $0) } }
        // Files and terminals add line ends.
        credentials.values = Dictionary(values.map { ($0, $1.trimmed) }.filter { !$1.isEmpty }) { $1 }
        try credentials.values.filter { $0.key != "private_key" && $0.value.utf8.contains { $0 < 0x20 } }.keys.sorted()
            .map { FieldFault("credentials.\($0)", "must be one line") }.check()
        if given.members.contains(where: { $0.name != "webhook_secret" }) { credentials.token = nil }
    }

    /// Its pending deliveries fail.
    package func deleteIntegration(_ reference: String, by caller: Caller) async throws(AutomationError) {
        try await Integration.registry.change(on: log, by: caller) { state throws(AutomationError) in
            let old = try Integration.registry.get(reference, in: state)
            let rules = Rule.registry.all(in: state).filter { [$0.sourceID, $0.integrationID].contains(old.value.id) }
            guard rules.isEmpty else {
                throw .conflict(
                    "these rules use the integration: \(rules.map { caller.principal.reaches($0.owner.ownership) ? $0.name : $0.id }.joined(separator: ", "))"
                )
            }
            var transaction = Integration.registry.delete(old)
            transaction.command.secret = removing(secretOf: old.value, in: state)
            let lane = Lane(Lane.prefix + old.value.id, in: state)
            lane.closeBreaker(in: &transaction)
            lane.liftLimit(in: &transaction)
            return transaction
        }
    }

    /// Calls the platform with the credentials, and changes nothing there.
    package func testIntegration(_ reference: String) async throws(AutomationError) -> JSONValue {
        let state = try await log.current()
        let integration = try Integration.registry.get(reference, in: state).value
        let credentials = try await credentials(of: integration, in: state)
        var session = PlatformSession(self, integration, credentials)
        let (details, error): (JSONValue, String?) =
            switch await session.read(
                integration.platform.connector.test(account: credentials.account(of: integration)))
            {
            case .success(.done(let result)): (session.masked(result), nil)
            case .success(.refused(let reason)), .success(.inconclusive(let reason, _)): (.null, session.masked(reason))
            case .success(.read), .success(.write), .success(.next), .success(.absent): (.null, "unexpected response")
            case .failure(let setback): (.null, setback.reason)
            }
        return [
            "ok": .bool(error == nil), "error": JSONValue(error), "details": details,
            "exchanges": .array(session.exchanges.map(\.json)),
        ]
    }
}
