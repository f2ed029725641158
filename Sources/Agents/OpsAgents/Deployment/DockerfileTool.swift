import AgentRuntime
import AnalysisKit

/// Lint of Dockerfiles.
public struct DockerfileTool: LintTool {
    static let subject = "dockerfiles"
    let summary = "Checks Dockerfiles: images, users, credentials, packages, layers, and how the program is started."
    public var concerns = Set(DeploymentConcern.allCases)

    public init(concerns: Set<DeploymentConcern> = Set(DeploymentConcern.allCases)) {
        self.concerns = concerns
    }

    func lint(_ sources: Sources) throws(AgentError) -> Lint {
        let (files, reading) = try Dockerfile.read(sources)
        var lint = reading
        for file in files {
            try sources.interrupt.check()
            lint.remarks += DockerfileLint.remarks(on: file)
        }
        guard !lint.remarks.isEmpty else { return lint }
        let setups: [ComposeFile] = try ComposeFile.read(sources).files
        let shipped: [String] = setups.filter { !$0.servesWorkingCopy && !$0.isForDevelopment }.flatMap(\.ownDockerfiles)
        lint.developmentPaths = Set(setups.filter(\.servesWorkingCopy).flatMap(\.ownDockerfiles)).subtracting(shipped)
        // A Dockerfile that a workflow builds may be released, too.
        let workflows: [SourceFile] = sources.files.filter { $0.path.contains(".github/workflows/") }
        lint.developmentPaths = lint.developmentPaths.filter { path in
            let relativePath: String = String(path.dropFirst(sources.tree.rootPrefix.count))
            return !workflows.contains { ByteSearch.contains(relativePath, in: $0.bytes) }
        }
        return lint
    }
}

/// All that is to be said about one Dockerfile.
struct DockerfileLint {
    let dockerfile: Dockerfile
    private(set) var remarks: [Remark] = []

    static func remarks(on dockerfile: Dockerfile) -> [Remark] {
        var lint = DockerfileLint(dockerfile: dockerfile)
        lint.checkStructure()
        // What follows has no meaning in a file that does not build at all.
        guard !dockerfile.stages.isEmpty else { return lint.remarks }
        lint.checkImages()
        lint.checkStart()
        lint.checkUser()
        lint.checkSecrets()
        lint.checkFiles()
        for stage in dockerfile.stages {
            for run in stage.instructions where run.keyword == "RUN" {
                lint.checkCommands(run.script, of: run)
                lint.checkPackages(run.script, of: run, in: stage)
            }
            lint.checkLayers(of: stage)
        }
        return lint.remarks
    }

    mutating func add(_ rule: DeploymentRule, line: Int, masked: String? = nil, image: ImageReference? = nil) {
        remarks.append(Remark(rule, dockerfile.file, line: line, masked: masked, image: image))
    }
}
