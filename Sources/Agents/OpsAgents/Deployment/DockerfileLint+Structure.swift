import AnalysisKit

extension DockerfileLint {
    private static let unknownInstruction = DeploymentRule(
        "dockerfile.unknown-instruction", .reliability, .high, "An instruction that does not exist",
        "The build stops here.", fix: "Correct the instruction's name.")
    private static let noFrom = DeploymentRule(
        "dockerfile.no-from", .reliability, .high, "An instruction before FROM",
        "Only ARG may appear before the first FROM: the build stops here.", fix: "Begin the Dockerfile with FROM.")
    private static let repeated = DeploymentRule(
        "dockerfile.overridden", .reliability, .medium, "An instruction without effect",
        "Of several CMD, ENTRYPOINT or HEALTHCHECK in a stage only the last one holds.",
        fix: "Keep one CMD, ENTRYPOINT and HEALTHCHECK in each stage.")
    private static let duplicateStage = DeploymentRule(
        "dockerfile.duplicate-stage", .reliability, .medium, "Two stages of one name",
        "What refers to the name gets only one of them.", fix: "Give every stage a name of its own.")
    private static let laterStage = DeploymentRule(
        "dockerfile.later-stage", .reliability, .high, "Copied from a stage that is not built yet",
        "A stage can only copy from earlier ones: the build stops here.",
        fix: "Move the stage before those that copy from it.")
    private static let shellForm = DeploymentRule(
        "dockerfile.shell-form", .reliability, .medium, "Started through a shell",
        "The shell may receive the signal to stop in the program's place, so that the program is killed at "
            + "work when the grace period ends.",
        fix: "Write the command as a JSON array, or begin it with exec.", certainty: .likely)
    private static let badPort = DeploymentRule(
        "dockerfile.port", .reliability, .high, "A port that does not exist", "Ports go from 1 to 65535.",
        fix: "Expose the port on which the program listens.")
    private static let relativeFolder = DeploymentRule(
        "dockerfile.relative-workdir", .reliability, .low, "Relative WORKDIR",
        "A relative WORKDIR lies below the one of the base image, which may change.",
        fix: "Use an absolute path for WORKDIR.")

    private static let keywords: Set<String> = [
        "ADD", "ARG", "CMD", "COPY", "ENTRYPOINT", "ENV", "EXPOSE", "FROM", "HEALTHCHECK", "LABEL", "MAINTAINER",
        "ONBUILD", "RUN", "SHELL", "STOPSIGNAL", "USER", "VOLUME", "WORKDIR",
    ]

    mutating func checkStructure() {
        for instruction in dockerfile.instructions where !Self.keywords.contains(instruction.keyword) {
            add(Self.unknownInstruction, line: instruction.line)
        }
        let early = dockerfile.preamble.first { $0.keyword != "ARG" && Self.keywords.contains($0.keyword) }
        if let early { add(Self.noFrom, line: early.line) }

        var names: Set<String> = []
        for (position, stage) in dockerfile.stages.enumerated() {
            if let name = stage.name, !names.insert(name).inserted { add(Self.duplicateStage, line: stage.line) }
            for keyword in ["CMD", "ENTRYPOINT", "HEALTHCHECK"] {
                for instruction in stage.instructions.filter({ $0.keyword == keyword }).dropLast() {
                    add(Self.repeated, line: instruction.line)
                }
            }
            for instruction in stage.instructions {
                let source = instruction.flag("from")?.lowercased()
                if let source, let first = dockerfile.stages.firstIndex(where: { $0.name == source }), first >= position
                {
                    add(Self.laterStage, line: instruction.line)
                }
            }
            checkFoldersAndPorts(of: stage)
        }
    }

    private mutating func checkFoldersAndPorts(of stage: Dockerfile.Stage) {
        let folder = stage.instructions.first { $0.keyword == "WORKDIR" }
        if let folder, stage.parent == nil, let path = folder.words.first?.text {
            // `C:\app` and variables are as good as a slash.
            let isAbsolute = path.hasPrefix("/") || path.hasPrefix("$") || path.dropFirst().hasPrefix(":")
            if !isAbsolute { add(Self.relativeFolder, line: folder.line) }
        }
        for instruction in stage.instructions where instruction.keyword == "EXPOSE" {
            for word in instruction.words where !word.text.contains("$") {
                let ports = word.text.prefix { $0 != "/" }.split(separator: "-").map { Int($0) ?? 0 }
                if ports.isEmpty || !ports.allSatisfy((1...65_535).contains) { add(Self.badPort, line: word.line) }
            }
        }
    }

    mutating func checkStart() {
        for keyword in ["ENTRYPOINT", "CMD"] {
            guard let start = dockerfile.last(keyword), start.execForm == nil else { continue }
            // A shell form of ENTRYPOINT ignores CMD; and a program that a shell starts last is told by `exec`.
            let words = start.words.map(\.text)
            if !words.isEmpty, !words.contains("exec") { add(Self.shellForm, line: start.line) }
        }
    }
}
