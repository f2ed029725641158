import AnalysisKit

extension DockerfileLint {
    private static let prompt = DeploymentRule(
        "dockerfile.prompt", .reliability, .medium, "apt-get install without -y",
        "Once a package needs another one, apt-get prompts and the build fails.", fix: "Add -y to apt-get install.")
    private static let staleIndex = DeploymentRule(
        "dockerfile.stale-index", .reliability, .medium, "A package index in a layer of its own",
        "The layer stays cached for months, and a later install requests versions that no longer exist.",
        fix: "Join apt-get update and apt-get install in one RUN.")
    private static let packageIndex = DeploymentRule(
        "dockerfile.package-index", .efficiency, .low, "A package index left in the image",
        "It makes the image tens of megabytes larger, for nothing.",
        fix: "End the same RUN with rm -rf /var/lib/apt/lists/*, or use apk add --no-cache.")
    private static let recommended = DeploymentRule(
        "dockerfile.recommended-packages", .efficiency, .low, "Recommended packages installed",
        "Recommended packages make the image larger, and each can have weaknesses.",
        fix: "Add --no-install-recommends to apt-get install.")
    private static let pipCache = DeploymentRule(
        "dockerfile.package-cache", .efficiency, .low, "A download cache left in the image",
        "pip keeps what it has downloaded, for an install that never comes.", fix: "Add --no-cache-dir to pip install.")
    private static let unpinned = DeploymentRule(
        "dockerfile.unpinned-package", .reliability, .low, "A package without a version",
        "A later build of the same Dockerfile may install an untested version.",
        fix: "Name the versions, best in a lock file.")
    private static let sudo = DeploymentRule(
        "dockerfile.sudo", .security, .low, "sudo in a build",
        "A build is root already; an installed sudo is one more way to become root again.",
        fix: "Leave out sudo; switch with USER.", cwe: 250)
    private static let lostFolder = DeploymentRule(
        "dockerfile.lost-cd", .reliability, .medium, "cd without effect",
        "Every RUN begins in WORKDIR again.", fix: "Use WORKDIR instead of cd.")

    mutating func checkCommands(_ script: ShellScript, of run: Dockerfile.Instruction) {
        for (rule, line) in CommandRules.remarks(on: script, place: "dockerfile") { add(rule, line: line) }
        for command in script.commands where command.words.first?.text == "sudo" { add(Self.sudo, line: command.line) }
        if let last = script.commands.last, last.program == "cd" { add(Self.lostFolder, line: last.line) }
    }

    mutating func checkPackages(
        _ script: ShellScript, of run: Dockerfile.Instruction, in stage: Dockerfile.Stage
    ) {
        let commands = script.commands
        let apt: Set<String> = ["apt-get", "apt"]
        // What is mounted into a step never becomes a part of the image.
        let isCached = run.flags.contains { $0.name == "mount" && $0.value.contains("type=cache") }
        // Only the last stage and its bases are shipped.
        let isShipped = dockerfile.finalStages.contains { $0.line == stage.line }
        let installs = commands.filter { $0.runs(apt, "install") }
        if installs.isEmpty, let update = commands.first(where: { $0.runs(apt, "update") }),
            !commands.contains(where: { apt.contains($0.program) && !$0.runs(apt, "update") })
        {
            add(Self.staleIndex, line: update.line)
        }
        for install in installs {
            if !install.has("y", "qq", "--yes", "--assume-yes"), !mentions("APT::Get::Assume-Yes") {
                add(Self.prompt, line: install.line)
            }
            guard isShipped else { continue }
            if !install.has("--no-install-recommends"),
                !install.arguments.contains(where: { $0.contains("Install-Recommends") })
            {
                add(Self.recommended, line: install.line)
            }
        }
        let removesIndex = commands.contains { command in
            command.program == "rm" && command.arguments.contains { $0.contains("/var/lib/apt") }
        }
        if isShipped, !isCached, !removesIndex, let install = installs.first {
            add(Self.packageIndex, line: install.line)
        }
        for command in commands {
            if isShipped, !isCached, command.runs(["apk"], "add"), !command.has("--no-cache"),
                !commands.contains(where: {
                    $0.program == "rm" && $0.arguments.contains { $0.contains("/var/cache/apk") }
                })
            {
                add(Self.packageIndex, line: command.line)
            }
            if let line = pipInstall(command), isShipped, !isCached, !command.has("--no-cache-dir"),
                !command.has("--no-cache"),
                !mentions("PIP_NO_CACHE_DIR")
            {
                add(Self.pipCache, line: line)
            }
            if hasUnpinned(command) { add(Self.unpinned, line: command.line) }
        }
    }

    private func mentions(_ setting: String) -> Bool { ByteSearch.contains(setting, in: dockerfile.file.bytes) }

    private func pipInstall(_ command: ShellScript.Command) -> Int? {
        if command.runs(["pip", "pip3"], "install") { return command.line }
        let isModule = command.program.hasPrefix("python") && command.arguments.prefix(3) == ["-m", "pip", "install"]
        return isModule ? command.line : nil
    }

    /// Packages of pip and of npm by name only. Those of a system are as old as its image, which is what counts.
    private func hasUnpinned(_ command: ShellScript.Command) -> Bool {
        if pipInstall(command) != nil {
            // `-r` and `-c` name files that may pin them.
            guard !command.has("r", "--requirement"), !command.has("c", "--constraint") else { return false }
            let tools: Set<String> = ["pip", "setuptools", "wheel"]
            return command.operands(of: "install").contains { operand in
                !tools.contains(operand) && operand.utf8.first.map(Ascii.isLetter) ?? false
                    && !["=", "<", ">", "~", "/", "@", "$", ".whl"].contains { operand.contains($0) }
            }
        }
        guard command.runs(["npm"], "install"), command.has("g", "--global") else { return false }
        return command.operands(of: "install").contains {
            !$0.dropFirst().contains("@") && !$0.contains("$") && !$0.contains("/")
        }
    }
}
