import AgentRuntime
import AnalysisKit
import ArgumentParser
import FoundationEssentials
import JSON
import Node

/// Options of `amas run` and `amas task submit`.
struct InputOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("The stored credential for a private git or file URL (amas secrets).", valueName: "name"))
    var secret: String?
    @Option(
        help: ArgumentHelp(
            "Report only findings that are not in this file from amas run -o sarif, or in this earlier task.",
            valueName: "file-or-task-id"))
    var baseline: String?

    /// A task's ID has neither a slash nor a dot.
    private var baselineFile: String? {
        baseline.flatMap { $0.contains(where: "./".contains) || FileManager.default.fileExists(atPath: $0) ? $0 : nil }
    }

    /// Secrets and earlier tasks exist only on a node that stays.
    var needCluster: Bool { secret != nil || baseline != nil && baselineFile == nil }

    /// The names of the members that `members(on:for:)` returns.
    var memberNames: [String] {
        (secret == nil ? [] : ["secret"])
            + (baseline == nil ? [] : [baselineFile == nil ? "baseline_task_id" : "baseline_file"])
    }

    /// For the body of `POST /api/v1/tasks`. It uploads a baseline file.
    func members(
        on client: ClusterClient, for customer: CustomerLabel?
    ) async throws(CommandFailure) -> [String: JSONValue] {
        var members: [String: JSONValue] = [:]
        members["secret"] = secret.map(JSONValue.string)
        if let path = baselineFile {
            do {
                _ = try BaselineFile(DurableFile.read(path), named: path)
            } catch {
                throw CommandFailure(code: .usage, message: "--baseline: \(error)")
            }
            members["baseline_file"] = .string(try await client.uploadTarget(path, for: customer))
        } else if let baseline {
            members["baseline_task_id"] = .string(try await client.taskID(baseline))
        }
        return members
    }
}
