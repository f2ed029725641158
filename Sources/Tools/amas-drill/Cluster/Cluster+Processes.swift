import Foundation
import Programs

extension Cluster {
    /// Nil if the node does not run. A process id is used again sooner or later: a node names its configuration.
    func process(of node: Node) -> pid_t? {
        guard let text = try? String(contentsOfFile: folder(of: node) + "/pid", encoding: .utf8), let pid = pid_t(text),
            let arguments = try? String(contentsOfFile: "/proc/\(pid)/cmdline", encoding: .utf8)
        else { return nil }
        return arguments.contains(folder(of: node) + "/amas.yaml") ? pid : nil
    }

    /// The id of the node's oldest thread of this name.
    func thread(_ name: String, of node: Node) throws -> pid_t {
        let tasks = "/proc/\(try runningProcess(of: node))/task"
        let threads = try FileManager.default.contentsOfDirectory(atPath: tasks).filter {
            (try? String(contentsOfFile: "\(tasks)/\($0)/comm", encoding: .utf8)) == name + "\n"
        }
        guard let thread = threads.compactMap({ pid_t($0) }).min() else {
            throw DrillError.failed("\(node) has no thread \(name)")
        }
        return thread
    }

    /// Signals all at the same moment, or none if one does not run.
    func signal(_ nodes: [Node], _ signal: Int32) throws {
        for process in try nodes.map(runningProcess) where kill(process, signal) != 0 {
            throw DrillError.failed("process \(process) cannot be signalled: \(String(cString: strerror(errno)))")
        }
    }

    func waitForEnd(of nodes: [Node]) async throws {
        try await wait(for: "\(nodes) to exit") { nodes.allSatisfy { process(of: $0) == nil } }
    }

    /// Starts those that do not run, and waits until they answer. They are ready later.
    /// - Parameter settings: in place of the cluster's own.
    func start(_ nodes: [Node], joining: Bool = false, settings: [String: String]? = nil) async throws {
        for node in nodes {
            try await Script.run(
                [project.root + "/cluster/start", "\(node)", "--data", folder] + (joining ? ["--join"] : []),
                environment: settings ?? self.settings, timeout: Limits.script)
        }
    }

    func runningProcess(of node: Node) throws -> pid_t {
        guard let process = process(of: node) else { throw DrillError.failed("\(node) is not running") }
        return process
    }
}
