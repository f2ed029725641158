import APICore
import Access
import AgentRuntime
import ClusterState
import HTTPTypes
import JSON
import Logging
import Orchestration
import Raft
import RaftServer
import SwiftProtobuf
import Telemetry

extension ClusterRoutes {
    /// How often a change is tried again when somebody else was faster.
    private static let settingsAttempts = 5

    /// `GET /api/v1/cluster/settings`
    func readSettings(_ call: Call) async throws(Problem) -> Answer {
        answer(with: try await state(for: call))
    }

    /// `PATCH /api/v1/cluster/settings`: what the body has; `null` brings a default back, and 0 lifts the limit of a type.
    func changeSettings(_ call: Call) async throws(Problem) -> Answer {
        let body = try object(
            call.body,
            fields: ClusterSetting.all.map(\.name) + [ClusterSetting.typeLimits, ClusterSetting.taskVisibility])
        for _ in 0..<Self.settingsAttempts {
            let observed = try await newest().settings
            let command = SettingsChanged.with {
                $0.observed = observed
                $0.settings = observed
            }
            let agents = KnownAgents(catalog, in: cluster.state, tenant: call.caller.tenant)
            let change = try changed(command, by: body, agents)
            if change.settings.separatesTeams != observed.separatesTeams {
                try await require(.changeUsers, for: ClusterSetting.taskVisibility, call)
            }
            let retention = [observed, change.settings].map { [$0.taskRetentionDays, $0.eventRetentionDays] }
            if retention[0] != retention[1] {
                try await require(.deleteTasks, for: "retention deletes tasks", call)
                guard call.caller.reachesAllTasks, call.caller.scope == nil else {
                    throw Problem(.forbidden, "retention deletes the tasks of all users, which your roles do not allow")
                }
            }
            let outcome: Outcome
            do throws(RequestError) {
                outcome = try await propose(.settingsChanged(change), for: call)
            } catch {
                throw Problem(write: error)
            }
            if case .rejected(.stale) = outcome { continue }
            if case .rejected(.invalid("machine_version")) = outcome {
                throw Problem(.wrongState, "this setting can be changed once all nodes have been upgraded")
            }
            if case .rejected(.invalid(let field)) = outcome {
                throw .invalid(String(field.trimmingPrefix("settings.")), "is out of range")
            }
            if case .rejected(let rejection) = outcome { throw refusal(rejection) }
            logger.notice(
                "cluster settings changed",
                metadata: ["requested_by": "\(call.caller.name)", "request_id": "\(call.requestID.rawValue)"])
            return answer(with: cluster.state)
        }
        throw Problem(.wrongState, "the settings were modified concurrently; retry the request")
    }

    private func changed(_ command: SettingsChanged, by body: JSONNode, _ agents: KnownAgents) throws(Problem)
        -> SettingsChanged
    {
        var command = command
        for setting in ClusterSetting.all {
            guard let value = body[setting.name] else { continue }
            guard setting.set(try number(setting.name, value), in: &command.settings) else {
                throw .invalid(setting.name, "is too large")
            }
        }
        // A client may send back what it has read, also while the cluster cannot store this setting yet.
        if !cluster.state.foldsHistories,
            command.settings.historyLimitBytes == command.observed.resolvedHistoryLimitBytes
        {
            command.settings.historyLimitBytes = 0
        }
        if let value = body[ClusterSetting.taskVisibility] {
            guard value.isNull || ["all", "team"].contains(value.stringValue) else {
                throw .invalid(ClusterSetting.taskVisibility, "must be all or team")
            }
            command.settings.separatesTeams = value.stringValue == "team"
        }
        guard let limits = body[ClusterSetting.typeLimits] else { return command }
        guard case .object(let members) = limits.value else {
            throw .invalid(ClusterSetting.typeLimits, "must be an object of numbers by task type")
        }
        for member in members {
            let field = "\(ClusterSetting.typeLimits).\(member.name)"
            guard let tasks = UInt32(exactly: try number(field, member.value)) else {
                throw .invalid(field, "is too large")
            }
            command.settings.typeLimits.removeAll { $0.taskType == member.name }
            guard tasks > 0 else { continue }
            guard !agents.agents(for: TaskType(rawValue: member.name)).isEmpty else {
                throw .invalid(field, "no agent handles this task type")
            }
            command.settings.typeLimits.append(
                .with {
                    $0.taskType = member.name
                    $0.tasks = tasks
                })
        }
        return command
    }

    /// 0 for null.
    private func number(_ field: String, _ value: JSONNode) throws(Problem) -> UInt64 {
        if case .null = value.value { return 0 }
        guard let number = value.integerValue, number >= 0 else {
            throw .invalid(field, "must be a whole number, or null for the default")
        }
        return UInt64(number)
    }

    private func answer(with state: ClusterState) -> Answer {
        let settings = state.settings
        var answer = Answer.json { json in
            for setting in ClusterSetting.all {
                json.name(setting.name)
                json.integer(setting.value(in: settings))
            }
            json.field("task_visibility", settings.taskVisibility)
            json.name(ClusterSetting.typeLimits)
            json.object { json in
                for limit in settings.typeLimits {
                    json.name(limit.taskType)
                    json.integer(limit.tasks)
                }
            }
        }
        answer.headers[.amasIndex] = state.revision.position
        return answer.taggedByContent()
    }
}
