import Access
import ClusterState
import FoundationEssentials
import Integrations
import JSON
import SwiftProtobuf

/// The task of a rule or schedule. Text from outside may fill it in, but not choose what it runs or reads.
struct TaskTemplate {
    private static let templated: [String] = [
        "title", "description", "target", "parameters", "plan", "baseline_task_id", "concurrency_key", "customer",
    ]
    /// Connectors build these from the configured repositories, and a task's own target has been checked before.
    private static let trustedTargets: [String] = [
        "event.git_target", "event.base_git_target", "origin.git_target", "origin.base_git_target", "task.target",
        "event.merge_base_git_target", "origin.merge_base_git_target",
    ]
    private static let titleCharacters: Int = 250
    private static let descriptionCharacters: Int = 5_000

    let template: JSONValue

    func faults(examples: [JSONValue]) -> [FieldFault] {
        var faults = template.members.flatMap { name, value -> [FieldFault] in
            if ["depends_on", "run_at", "team"].contains(name) {
                return [FieldFault("task.\(name)", "cannot be used here")]
            }
            guard Self.templated.contains(name) || !Template.hasPlaceholders(value) else {
                return [FieldFault("task.\(name)", "cannot be a template")]
            }
            // A plan's placeholders belong to its steps, which fill them in when they run.
            return name == "plan" ? [] : Template.faults(in: value, named: "task.\(name)", examples: examples)
        }
        if let target = template["target"], let objection = Self.objection(toTarget: target, with: examples[0]) {
            faults.append(FieldFault("task.target", objection))
        }
        for name in ["integration", "action", "arguments"]
        where template["parameters"]?[name].map(Template.hasPlaceholders) == true {
            faults.append(FieldFault("task.parameters.\(name)", "cannot be a template; use the rule's action"))
        }
        return faults
    }

    static func objection(toTarget target: JSONValue, with context: JSONValue) -> String? {
        let text = Template.renderText(target.stringValue ?? "", with: context)
        guard !isTrusted(target), !text.hasPrefix("https://"), !text.hasPrefix("http://") else { return nil }
        return
            "as a template, it must be {{event.git_target}}, {{task.target}}, a web address, or a git URL in which only the ref varies"
    }

    private static func isTrusted(_ target: JSONValue) -> Bool {
        guard let text = target.stringValue, let first = text.firstRange(of: "{{") else { return true }
        if let path = Template.solePath(target) { return trustedTargets.contains(path) }
        return text.hasPrefix("git+") && text[..<first.lowerBound].contains("#")
    }

    /// A task that follows a customer's task may have its data, so by default it gets the same label.
    func rendered(with context: JSONValue) -> JSONValue {
        let fields = renderedFields(with: context)
        let customer = fields["customer"] ?? context["task"]?["customer"] ?? ""
        let others = fields.members.filter { $0.name != "customer" }
        return JSONValue(pairs: customer == "" ? others : others + [("customer", customer)])
    }

    private func renderedFields(with context: JSONValue) -> JSONValue {
        JSONValue(
            pairs: template.members.map { name, value in
                guard name != "plan" else { return (name, value) }
                guard let source = value.stringValue, Template.hasPlaceholders(value) else {
                    return (name, Template.render(value, with: context))
                }
                let limit =
                    name == "title"
                    ? Self.titleCharacters : name == "description" ? Self.descriptionCharacters : Int.max
                return (name, .string(String(Template.renderText(source, with: context).unicodeScalars.prefix(limit))))
            })
    }

    /// - Parameter automation: its source, context and depth become the task's.
    func prepare(
        with context: JSONValue, _ automation: TaskAutomation, for principal: Principal, _ intake: any TaskIntake
    ) async throws(AutomationError) -> SubmitTask {
        if let objection = Self.objection(toTarget: template["target"] ?? .null, with: context) {
            throw .invalid("target", objection)
        }
        let prepared = try await intake.prepare(rendered(with: context), for: principal)
        guard !prepared.downloads || Self.isTrusted(template["target"] ?? .null) else {
            throw .invalid("target", "an event may not choose a file or repository to download")
        }
        var submission = prepared.submission
        let own = submission.spec.automation
        submission.spec.automation = automation
        (submission.spec.automation.callbackURL, submission.spec.automation.callbackSecret) = (
            own.callbackURL, own.callbackSecret
        )
        submission.spec.automation.performsActions = own.performsActions
        // As for a rule's conversations, the rule's team owns the customer, unless the event is that of a user's customer.
        let followsUsersCustomer = context["task"].map { $0["customer"] != "" && $0["customer_team"] == "" } ?? false
        if submission.spec.hasCustomer, !submission.spec.team.isEmpty, !followsUsersCustomer {
            submission.spec.customer = Customer(submission.spec.customer.label, user: "", team: submission.spec.team)
        }
        return submission
    }

    /// Checks what can be checked before there is an event.
    func check(with example: JSONValue, for principal: Principal, _ intake: any TaskIntake)
        async throws(AutomationError)
    {
        var varying = template.members.filter { Template.hasPlaceholders($0.value) && $0.name != "parameters" }.map(
            \.name)
        varying += (template["parameters"]?.members ?? []).filter { Template.hasPlaceholders($0.value) }.map {
            "parameters.\($0.name)"
        }
        if varying.contains("target") { varying.append("secret") }
        do throws(AutomationError) {
            _ = try await intake.prepare(rendered(with: example), for: principal)
        } catch .invalid(let faults) {
            try faults.filter { !varying.contains($0.field) || $0.field == "plan" || $0.message.hasPrefix("unknown") }
                .map { FieldFault("task.\($0.field)", $0.message) }.check()
        }
    }
}
