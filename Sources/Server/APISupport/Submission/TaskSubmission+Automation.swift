import APICore
import Access
import AgentRuntime
import AnalysisKit
import Automation
import ClusterState
import Egress
import JSON
import Orchestration
import SwiftProtobuf
import Telemetry

extension TaskDraft {
    /// Five years.
    private static let longestWaitMicroseconds: Int64 = 5 * 366 * 86_400_000_000

    mutating func startTime(_ value: JSONNode) {
        guard let text = string("run_at", value) else { return }
        guard let time = WallTime(rfc3339: text)?.microsecondsSince1970,
            time < WallTime.system().microsecondsSince1970 + Self.longestWaitMicroseconds
        else { return refuse("run_at", "must be an RFC 3339 time within five years, such as 2030-01-02T03:04:05Z") }
        spec.automation.runAtWall = UInt64(max(1, time))
    }

    mutating func checkAutomation(_ egress: EgressPolicy) {
        let automation = spec.automation
        if automation.runAtWall != 0 {
            if !spec.autoExecute { refuse("run_at", "cannot be combined with auto_execute: false") }
            spec.autoExecute = false
        }
        if !automation.callbackURL.isEmpty {
            if let objection = egress.objection(to: automation.callbackURL) { refuse("callback_url", objection) }
        } else if !automation.callbackSecret.isEmpty {
            refuse("callback_secret", "needs callback_url")
        }
    }
}

extension TaskSubmission {
    /// Whether the caller may have the task call back, and perform its steps' actions.
    func checkAutomation(of draft: TaskDraft.Accepted, _ call: Call) async throws(Problem) {
        if draft.namesSecretFile, !allowsSecretFiles {
            throw .invalid(FieldError.secretFileDisabled.field, FieldError.secretFileDisabled.message)
        }
        if cluster.state.hasIntegrationBacklog(call.caller.name) {
            throw Problem(
                .overloaded,
                "your share of the memory for events and deliveries is used up; enable or repair your integrations "
                    + "and callback receivers, or discard pending deliveries")
        }
        guard draft.spec.hasAutomation else { return }
        let settings = draft.spec.automation
        if !settings.callbackURL.isEmpty,
            automation.hasBacklog(ofCallbacksTo: settings.callbackURL, by: call.caller.name)
        {
            throw Problem(
                .overloaded, "too many of your callbacks wait for this receiver; repair it, or leave out callback_url")
        }
        if !draft.actions.isEmpty { try await require(.useIntegrations, for: "parameters.integration", call) }
        let state = draft.actions.isEmpty ? cluster.state : try await newest()
        try await Problem.offLoop { [automation] in
            try state.requireDocuments()
            for action in draft.actions { try automation.check(action, for: call.caller, in: state) }
            if !settings.callbackURL.isEmpty, settings.callbackSecret.isEmpty {
                _ = try await automation.callbackKeys()
            }
        }
        guard !settings.callbackSecret.isEmpty, let server = try? EgressURL(settings.callbackURL).endpoint else {
            return
        }
        let origin = try await usableSecret(settings.callbackSecret, in: "callback_secret", call).origin
        guard origin == server.description else {
            throw .invalid("callback_secret", "is bound to \(origin), not to \(server)")
        }
    }
}
