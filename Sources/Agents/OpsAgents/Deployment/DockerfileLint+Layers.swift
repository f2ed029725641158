import AnalysisKit

extension DockerfileLint {
    private static let cache = DeploymentRule(
        "dockerfile.lost-cache", .efficiency, .low, "Dependencies installed again after every change",
        "All sources are copied before this step, so that one changed line runs it again.",
        fix: "Copy the files that list the dependencies first, install, then copy the sources.", certainty: .likely)
    private static let addForCopy = DeploymentRule(
        "dockerfile.add", .reliability, .low, "ADD used instead of COPY",
        "ADD also unpacks archives and downloads, so renaming the file can change what it does.",
        fix: "Copy local files with COPY.")

    private static let archives = [
        ".tar", ".tar.gz", ".tgz", ".tar.xz", ".tar.bz2", ".tar.zst", ".txz", ".tbz2", ".git",
    ]

    mutating func checkLayers(of stage: Dockerfile.Stage) {
        var hasAllSources = false
        for instruction in stage.instructions {
            switch instruction.keyword {
            case "COPY", "ADD":
                let sources = instruction.words.dropLast().map(\.text)
                if instruction.flag("from") == nil, sources.contains(where: { $0 == "." || $0 == "./" }) {
                    hasAllSources = true
                }
                let isLocalFile = sources.allSatisfy { source in
                    !source.contains("://") && !source.hasPrefix("git@") && !source.contains("$")
                        && !Self.archives.contains { source.hasSuffix($0) }
                }
                if instruction.keyword == "ADD", isLocalFile, !sources.isEmpty {
                    add(Self.addForCopy, line: instruction.line)
                }
            case "RUN" where hasAllSources && !instruction.flags.contains(where: { $0.value.contains("type=cache") }):
                let commands = instruction.script.commands
                if let install = commands.first(where: Self.installsDependencies) {
                    add(Self.cache, line: install.line)
                }
            default: break
            }
        }
    }

    /// Steps that need no more than a list of dependencies.
    private static func installsDependencies(_ command: ShellScript.Command) -> Bool {
        switch command.program {
        case "npm": ["ci", "install"].contains(command.arguments.first ?? "") && !command.has("g", "--global")
        case "yarn", "pnpm": command.arguments.first == "install" || command.arguments.isEmpty
        case "bundle", "composer": command.arguments.first == "install"
        case "go": command.arguments.prefix(2) == ["mod", "download"]
        case "pip", "pip3": command.arguments.first == "install" && command.has("r", "--requirement")
        default: false
        }
    }
}
