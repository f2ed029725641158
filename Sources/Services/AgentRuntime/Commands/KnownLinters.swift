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
        guard let program = InstalledProgram(name, in: InstalledProgram.ownSearchPath) else { return nil }
        var command = SandboxCommand(name: name, arguments: [program.path] + arguments, output: output)
        command.mounts = program.mounts
        command.environment["PATH"] = (program.searchPath + ["/usr/local/bin", "/usr/bin", "/bin"]).joined(
            separator: ":")
        return command
    }

    private static func variable(_ name: String) -> String { getenv(name).map { String(cString: $0) } ?? "" }
}
