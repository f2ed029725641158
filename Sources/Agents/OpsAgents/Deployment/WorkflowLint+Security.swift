import AnalysisKit

extension WorkflowLint {
    private static let allRights = DeploymentRule(
        "ci.write-all", .security, .high, "Write permissions for every step",
        "One bad action can change the code, the releases and the packages.",
        fix: "Set permissions: contents: read, and add to single jobs what they need.", cwe: 250)
    private static let defaultRights = DeploymentRule(
        "ci.default-permissions", .security, .low, "No explicit permissions",
        "Without permissions the repository default applies, which often grants write access.",
        fix: "Set permissions: contents: read at the top of the workflow.", cwe: 250, certainty: .possible)
    private static let injection = DeploymentRule(
        "ci.script-injection", .security, .high, "Untrusted input in a script",
        "The text is put into the script before the shell reads it: a title or a branch name can hold commands.",
        fix: "Hand the text over in env, and write \"$NAME\" in the script.", cwe: 94, certainty: .likely)
    private static let foreignCode = DeploymentRule(
        "ci.untrusted-checkout", .security, .critical, "Untrusted code with access to secrets",
        "The workflow has the repository's secrets and permissions, and checks out an untrusted pull request.",
        fix: "Build pull requests on pull_request, and pass results to a workflow that runs no untrusted code.",
        cwe: 829,
        certainty: .likely)
    private static let printed = DeploymentRule(
        "ci.printed-secret", .security, .medium, "A secret written to the log",
        "GitHub hides only the exact text: cut, encoded or split over lines it stays readable.",
        fix: "Remove the output; hand secrets to programs through env or standard input.", cwe: 532, certainty: .likely)
    private static let allSecrets = DeploymentRule(
        "ci.all-secrets", .security, .high, "Every secret handed to one step",
        "The step gets secrets that it does not need, and those that will be added later.",
        fix: "Name the secrets that the step needs.", cwe: 250)
    private static let stored = DeploymentRule(
        "ci.secret", .security, .high, "A credential in clear text",
        "Everyone who can read the repository can use it, and it stays in the version history.",
        fix: "Revoke the credential and keep the new one in the repository's secrets.", cwe: 798, certainty: .likely)
    private static let oldCommands = DeploymentRule(
        "ci.insecure-commands", .security, .high, "Commands taken from the log",
        "Whatever a program prints can set variables of the steps that follow.",
        fix: "Remove ACTIONS_ALLOW_UNSECURE_COMMANDS, and write to GITHUB_ENV.", cwe: 77)

    mutating func checkRights() {
        guard !workflow.isAction else { return }
        let nodes = [workflow.node] + workflow.jobs.map(\.node)
        for node in nodes where node["permissions"]?.text == "write-all" {
            add(Self.allRights, line: node.line(of: "permissions"))
        }
        if workflow.node["permissions"] == nil, workflow.jobs.contains(where: { $0.node["permissions"] == nil }) {
            add(Self.defaultRights, line: workflow.node.line(of: "jobs"))
        }
        for node in nodes + workflow.jobs.flatMap(\.steps).map(\.node) {
            guard let environment = node["env"], environment["ACTIONS_ALLOW_UNSECURE_COMMANDS"]?.text == "true" else {
                continue
            }
            add(Self.oldCommands, line: environment.line(of: "ACTIONS_ALLOW_UNSECURE_COMMANDS"))
        }
    }

    mutating func checkStoredSecrets() {
        let bytes = workflow.file.bytes
        let startsServers: Bool = workflow.jobs.contains { $0.node["services"] != nil }
        for secret in SecretScanner.secrets(in: bytes, range: 0..<bytes.count, unquotedValues: true) {
            let start: Int = bytes[..<secret.range.lowerBound].lastIndex(where: Ascii.isSpace).map { $0 + 1 } ?? 0
            let word: String = String(decoding: bytes[start...].prefix { !Ascii.isSpace($0) }, as: UTF8.self)
            guard !ClearTextSecret.isSampleAddress(word[...], startsServers: startsServers) else { continue }
            add(Self.stored, line: workflow.file.line(at: secret.range.lowerBound))
        }
    }

    mutating func checkCheckout(_ step: Workflow.Step, of job: DocumentNode) {
        guard !workflow.triggers.isDisjoint(with: ["pull_request_target", "workflow_run"]),
            step.action?.text.hasPrefix("actions/checkout") ?? false
        else { return }
        let marks = [
            "github.event.pull_request.head", "github.head_ref", "refs/pull/", "github.event.workflow_run.head_",
        ]
        for name in ["ref", "repository"] {
            guard let value = step.input(name), let text = value.text, marks.contains(where: { text.contains($0) })
            else { continue }
            // An environment can require an approval, and a condition can exclude forks; neither is proof.
            let gates = ["label", ".fork", "full_name", "author_association", "github.actor", "user.login", "'push'"]
            let isGated = job["environment"] != nil || gates.contains { job["if"]?.text?.contains($0) == true }
            return add(isGated ? Self.foreignCode.with(.medium) : Self.foreignCode, line: value.line)
        }
    }

    /// The scripts of a step, and what is handed to it.
    mutating func checkText(of step: Workflow.Step) {
        let scripts = [step.node["run"], step.input("script")].compactMap(\.self)
        for script in scripts {
            guard let text = script.text else { continue }
            let first = workflow.firstLine(of: script)
            for expression in WorkflowExpression.all(in: text)
            where WorkflowExpression.isForeign(expression.body, environment: step.environment) && isSet(expression.body) {
                let rule = workflow.servesOutsiders ? Self.injection.with(.critical) : Self.injection
                add(rule, line: first + expression.lines)
            }
        }
        for values in [step.node["env"], step.node["with"], step.node].compactMap(\.self) {
            for member in values.members {
                let all = WorkflowExpression.all(in: member.value.text ?? "")
                if all.contains(where: { $0.body.lowercased() == "tojson(secrets)" }) {
                    add(Self.allSecrets, line: member.line)
                }
            }
        }
        if let run = step.node["run"], let text = run.text {
            checkCommands(text, line: workflow.firstLine(of: run), of: step)
        }
    }

    /// Whether an outsider can set an expression. The data of an event is empty unless that event starts the workflow.
    private func isSet(_ expression: String) -> Bool {
        guard !workflow.isAction, !workflow.triggers.contains("workflow_call"), !expression.contains("||") else { return true }
        // A filter without patterns leaves an outsider no choice of the branch's name.
        if expression == "github.event.workflow_run.head_branch",
            let branches = workflow.node[path: "on", "workflow_run", "branches"]?.textElements,
            !branches.isEmpty, !branches.contains(where: { $0.contains("*") })
        {
            return false
        }
        let event: String? = ["workflow_run", "pull_request", "discussion", "issue"].first {
            expression.hasPrefix("github.event.\($0).")
        }
        return event.map { event in workflow.triggers.contains { $0.hasPrefix(event) } } ?? true
    }

    private mutating func checkCommands(_ text: String, line: Int, of step: Workflow.Step) {
        let script = ShellScript(WorkflowExpression.asWords(text), line: line)
        // A runner is thrown away after the job: nobody is left to write to its files.
        for (rule, line) in CommandRules.remarks(on: script, place: "ci") where rule.rule.id != "ci.world-writable" {
            add(rule, line: line)
        }
        // `{ echo …; } >> file` takes away the output of all commands between.
        var isTaken = false
        for command in script.commands.reversed() {
            if ["}", "done", "fi"].contains(command.words.first?.text) {
                isTaken = command.isPipedOn || command.isRedirected
            }
            guard ["echo", "printf"].contains(command.program), !isTaken, !command.isPipedOn, !command.isRedirected
            else {
                continue
            }
            let shows = command.arguments.contains { argument in
                !argument.contains("::add-mask::")
                    && (argument.contains("@{secrets.")
                        || ShellVariables.names(in: argument).contains {
                            step.environment[$0]?.contains("secrets.") ?? false
                        })
            }
            if shows { add(Self.printed, line: command.line) }
        }
    }
}
