import FoundationEssentials
import Glibc

/// The CPU time that the processes of a cluster have used so far, by role.
struct ClusterCPU {
    private(set) var milliseconds: [String: Double] = [:]

    /// - Parameter data: the directory of `cluster/up`.
    init(data: String) throws {
        var roles: [Int: (own: String, children: String)] = [
            try Self.pid(in: "\(data)/pg.pid"): ("postgres", "postgres")
        ]
        for node in try FileManager.default.contentsOfDirectory(atPath: "\(data)/nodes") {
            roles[try Self.pid(in: "\(data)/nodes/\(node)/pid")] = (node, "tools")
        }
        let tick: Double = 1_000 / Double(sysconf(Int32(_SC_CLK_TCK)))
        for pid in try FileManager.default.contentsOfDirectory(atPath: "/proc").compactMap({ Int($0) }) {
            guard let text = try? String(contentsOfFile: "/proc/\(pid)/stat", encoding: .utf8),
                let name = text.lastIndex(of: ")")
            else { continue }
            // From the parent's ID on; see proc_pid_stat(5).
            let fields: [Double] = text[name...].split(separator: " ").dropFirst(2).map { Double($0) ?? 0 }
            let (own, exitedChildren): (Double, Double) = (
                (fields[10] + fields[11]) * tick, (fields[12] + fields[13]) * tick
            )
            guard let role = roles[pid] ?? roles[Int(fields[0])].map({ ($0.children, $0.children) }) else { continue }
            milliseconds[role.0, default: 0] += own
            milliseconds[role.1, default: 0] += exitedChildren
        }
    }

    private static func pid(in file: String) throws -> Int {
        guard let pid = Int(try String(contentsOfFile: file, encoding: .utf8).filter(\.isNumber)) else {
            throw BenchmarkFailure(description: "\(file) has no process ID")
        }
        return pid
    }

    func printFigures(since earlier: ClusterCPU, tasks: Int) throws {
        let used: [(role: String, time: Double)] = milliseconds.sorted { $0.key < $1.key }
            .map { ($0.key, ($0.value - earlier.milliseconds[$0.key, default: 0]) / Double(tasks)) }
        for (role, time) in used + [("all", used.reduce(0) { $0 + $1.time })] {
            try Figure("tasks_cpu_\(role)", time, "ms").print()
        }
    }
}
