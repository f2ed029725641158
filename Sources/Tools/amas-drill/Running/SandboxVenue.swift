import Foundation
import Programs

/// A new cluster for each drill. This program runs once more inside the sandbox, as `WorkerCommand`.
struct SandboxVenue: Venue {
    private let project: Project
    private let amas: String
    private let providerSim: String?

    /// Installs missing system packages.
    /// - Throws: `DrillError.refused` without root or without the programs.
    init(for suite: Suite, project: Project, amas: String?, providerSim: String?) async throws {
        guard geteuid() == 0 else {
            throw DrillError.refused("a sandbox requires root; otherwise test a ./cluster/up cluster with --cluster")
        }
        self.project = project
        self.amas = try project.program("amas", given: amas)
        let needsProviders = suite.drills.contains { $0.facilities.contains(.providers) }
        self.providerSim = needsProviders ? try project.program("provider-sim", given: providerSim) : nil
        guard try await ChildProcess.start([project.root + "/chaos/lib/packages"]).exitCode() == 0 else {
            throw DrillError.refused("system packages are missing")
        }
    }

    func run(_ drill: Drill, into folder: DrillFolder) async throws {
        let scratch = folder.path + "/cluster"
        try FileManager.default.createDirectory(
            atPath: scratch, withIntermediateDirectories: false, attributes: [.posixPermissions: 0o700])
        var arguments = [
            project.root + "/chaos/lib/sandbox", Project.executable, "worker", drill.file, "--seed", "\(drill.seed)",
            "--report", folder.path, "--data", scratch, "--amas", amas,
        ]
        if let providerSim, drill.facilities.contains(.providers) { arguments += ["--provider-sim", providerSim] }
        let sandbox = try await ChildProcess.start(arguments, environment: ["TMPDIR": "/dev/shm"])
        // The end of the sandbox is the rollback of everything.
        let code = await withTaskCancellationHandler(operation: sandbox.exitCode, onCancel: sandbox.kill)
        keepLogs(of: scratch, in: folder)
        // The processes of a killed one may write for a moment longer.
        try await Task {
            try await wait(for: "the removal of \(scratch)") {
                (try? FileManager.default.removeItem(atPath: scratch)) != nil
            }
        }.value
        try Task.checkCancellation()
        guard code == 0 else {
            throw DrillError.failed("the sandbox exited without a report; see above, and the logs in \(folder.path)")
        }
    }

    /// Those that exist and are not there yet: a cluster that never started has only these to say why.
    private func keepLogs(of cluster: String, in folder: DrillFolder) {
        for (path, name) in [("haproxy.log", "haproxy")] + Node.possible.map({ ("nodes/\($0)/log", "\($0)") }) {
            try? FileManager.default.copyItem(atPath: "\(cluster)/\(path)", toPath: "\(folder.path)/\(name).log")
        }
    }
}
