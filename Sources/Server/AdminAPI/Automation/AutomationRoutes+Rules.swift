import APICore
import Access
import Automation
import HTTPTypes

extension AutomationRoutes {
    var rules: [Route] {
        let (all, one, intake) = ("/rules", "/rules/{rule_id}", intake)
        let rule = [Route.Response(200, "The rule.", schema: "Rule")]
        return [
            route(
                .get, all, .needs(.readIntegrations), "list_rules", "List rules.", query: PageRequest.parameters,
                responses: [.init(200, "A page of rules.", schema: "RuleList")]
            ) { try await $1.page("rules", of: .rule, try await $0.rules()) },
            route(
                .post, all, .needs(.changeIntegrations), "create_rule", "Create a rule. It runs with your permissions.",
                body: "NewRule", isKeyed: true, responses: [.init(201, "The rule.", schema: "Rule")]
            ) {
                $1.created(try await $0.saveRule($1.body, changing: nil, by: $1.caller, intake: intake), id: "rule_id")
            },
            route(.get, one, .needs(.readIntegrations), "read_rule", "Get a rule.", responses: rule) {
                .json(try await $0.rule($1.id))
            },
            route(
                .patch, one, .needs(.changeIntegrations), "change_rule",
                "Replace the given fields of a rule; null removes one. You become its owner unless only enabled is given.",
                body: "RuleChange", responses: rule
            ) { .json(try await $0.saveRule($1.body, changing: $1.id, by: $1.caller, intake: intake)) },
            route(
                .delete, one, .needs(.changeIntegrations), "delete_rule", "Delete a rule.",
                responses: [.init(204, "Deleted.")]
            ) {
                try await $0.deleteRule($1.id, by: $1.caller)
                return Answer(status: 204)
            },
            route(
                .post, one + "/dry-run", .needs(.changeIntegrations), "try_rule",
                "Show what a rule would do with an event, a task or an example. Nothing is submitted or sent.",
                body: "DryRunRequest", responses: [.init(200, "The outcome.", schema: "DryRun")]
            ) { .json(try await $0.dryRun($1.id, $1.body, by: $1.caller.principal, intake: intake)) },
        ]
    }

    var schedules: [Route] {
        let (all, one, intake) = ("/schedules", "/schedules/{schedule_id}", intake)
        let schedule = [Route.Response(200, "The schedule.", schema: "Schedule")]
        return [
            route(
                .get, all, .needs(.readTasks), "list_schedules", "List schedules.", query: PageRequest.parameters,
                responses: [.init(200, "A page of schedules.", schema: "ScheduleList")]
            ) { try await $1.page("schedules", of: .schedule, try await $0.schedules()) },
            route(
                .post, all, .needs(.createTasks), "create_schedule",
                "Create a schedule. It runs with your permissions.",
                body: "NewSchedule", isKeyed: true, responses: [.init(201, "The schedule.", schema: "Schedule")]
            ) {
                $1.created(
                    try await $0.saveSchedule($1.body, changing: nil, by: $1.caller, intake: intake), id: "schedule_id")
            },
            route(
                .get, one, .needs(.readTasks), "read_schedule", "Get a schedule with its next five times.",
                responses: schedule
            ) {
                .json(try await $0.schedule($1.id))
            },
            route(
                .patch, one, .needs(.createTasks), "change_schedule",
                "Replace the given fields of a schedule. `enabled` pauses and resumes it; any other change makes you its owner.",
                body: "ScheduleChange", responses: schedule
            ) { .json(try await $0.saveSchedule($1.body, changing: $1.id, by: $1.caller, intake: intake)) },
            route(
                .delete, one, .needs(.createTasks), "delete_schedule", "Delete a schedule.",
                responses: [.init(204, "Deleted.")]
            ) {
                try await $0.deleteSchedule($1.id, by: $1.caller)
                return Answer(status: 204)
            },
            route(
                .post, one + "/run", .needs(.createTasks), "run_schedule",
                "Submit a schedule's task now. It appears first in recent_runs.", body: "Nothing", isKeyed: true,
                responses: schedule
            ) { .json(try await $0.runSchedule($1.id, by: $1.caller, intake: intake)) },
        ]
    }
}
