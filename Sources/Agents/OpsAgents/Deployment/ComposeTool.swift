import AgentRuntime
import AnalysisKit

/// Lint of compose files.
public struct ComposeTool: LintTool {
    static let subject = "compose"
    let summary = "Checks compose files: host privileges, credentials, ports, images, restarts, references."
    public var concerns = Set(DeploymentConcern.allCases)

    public init(concerns: Set<DeploymentConcern> = Set(DeploymentConcern.allCases)) {
        self.concerns = concerns
    }

    func lint(_ sources: Sources) throws(AgentError) -> Lint {
        let (files, reading) = try ComposeFile.read(sources)
        var lint = reading
        for file in files {
            try sources.interrupt.check()
            lint.remarks += ComposeLint.remarks(on: file)
            if file.servesWorkingCopy { lint.developmentPaths.insert(file.file.path) }
        }
        let services = files.reduce(0) { $0 + $1.services.count }
        lint.subject = "\(Grouped.many(services, "service")) of \(Grouped.many(files.count, "compose file"))"
        return lint
    }
}

/// All that is to be said about one compose file.
struct ComposeLint {
    let compose: ComposeFile
    private(set) var remarks: [Remark] = []

    static func remarks(on compose: ComposeFile) -> [Remark] {
        var lint = ComposeLint(compose: compose)
        for service in compose.services {
            lint.checkAccess(of: service)
            lint.checkSecrets(of: service)
            lint.checkExposure(of: service)
            lint.checkOperation(of: service)
        }
        lint.checkReferences()
        lint.checkPorts()
        return lint.remarks
    }

    mutating func add(_ rule: DeploymentRule, line: Int, masked: String? = nil, image: ImageReference? = nil) {
        remarks.append(Remark(rule, compose.file, line: line, masked: masked, image: image))
    }
}
