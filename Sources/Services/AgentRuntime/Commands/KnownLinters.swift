import AnalysisKit
import Glibc

/// The linters that need no declaration. Blocks.
public enum KnownLinters {
    /// The families of Ruff that look for faults rather than style.
    private static let ruffRules = "F,E9,E722,B,S,PLE,ASYNC,RUF006"

    public static func installed() -> [SandboxCommand] {
        let ruffOptions = ["--no-cache", "--no-fix", "--select", ruffRules, "--ignore", "S101"]
        var ruff = command("ruff", ["check", "--output-format", "sarif"] + ruffOptions + ["."], output: .sarif)
        ruff?.languages = [.python]
        var shellcheck = command("shellcheck", ["--format", "gcc", SandboxCommand.filesArgument], output: .gcc)
        shellcheck?.languages = [.shell]
        shellcheck?.excludedSuffixes = [".zsh"]
        return [ruff, shellcheck, semgrep()].compactMap(\.self)
    }

    /// Semgrep has no rules of its own, and cannot download any in the sandbox.
    private static func semgrep() -> SandboxCommand? {
        let rules = variable("SEMGREP_RULES").split(separator: " ").compactMap { Workspace.realPath(String($0)) }
        guard !rules.isEmpty else { return nil }
        let options = ["scan", "--sarif", "--quiet", "--metrics=off", "--disable-version-check", "--jobs=1"]
        var semgrep = command("semgrep", options + rules.flatMap { ["--config", $0] } + ["."], output: .sarif)
        semgrep?.mounts += rules
        return semgrep
    }

    private static func command(_ name: String, _ arguments: [String], output: SandboxCommand.Output) -> SandboxCommand?
    {
        let candidates = variable("PATH").split(separator: ":").filter { $0.hasPrefix("/") }.map { "\($0)/\(name)" }
        guard let program = candidates.first(where: { access($0, X_OK) == 0 }).flatMap(Workspace.realPath) else {
            return nil
        }
        var command = SandboxCommand(name: name, arguments: [program] + arguments, output: output)
        // A program in a virtual or conda environment needs the rest of it, and its interpreter.
        let prefix = installationPrefix(of: program)
        let isEnvironment = ["pyvenv.cfg", "conda-meta"].contains { access("\(prefix)/\($0)", F_OK) == 0 }
        let python = Workspace.realPath("\(prefix)/bin/python").map(installationPrefix)
        command.mounts = isEnvironment ? [python, prefix].compactMap(\.self).filter { $0 != "/usr" } : [program]
        command.environment["PATH"] = "\(prefix)/bin:/usr/local/bin:/usr/bin:/bin"
        return command
    }

    private static func installationPrefix(of program: String) -> String {
        program.split(separator: "/").dropLast(2).map { "/\($0)" }.joined()
    }

    private static func variable(_ name: String) -> String { getenv(name).map { String(cString: $0) } ?? "" }
}
