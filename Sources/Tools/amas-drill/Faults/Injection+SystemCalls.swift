import Foundation
import Programs

/// Failpoints without a line in the product: `strace` delays or fails the system calls of one thread.
extension Injection {
    /// Returns when each target has made such a call. The rollback ends the tampering.
    /// - Parameter effect: as in `strace -e inject=CALL:EFFECT`.
    /// - Parameter name: nil for all threads, also those that begin later.
    func tamper(with call: String, ofThread name: String? = "amas-log", by effect: String) async throws {
        for node in targets {
            let trace = "\(cluster.folder(of: node))/strace-\(number)"
            let traced =
                try name.map { ["-p", "\(try cluster.thread($0, of: node))"] } ?? [
                    "-fp", "\(cluster.runningProcess(of: node))",
                ]
            let tracer = try await ChildProcess.start(
                ["strace", "-qq", "-o", trace, "-e", "trace=\(call)", "-e", "inject=\(call):\(effect)"] + traced)
            rollback.add {
                tracer.kill()
                await tracer.exitCode()
            }
            try await wait(for: "\(node) to call \(call)") {
                FileManager.default.contents(atPath: trace)?.isEmpty == false
            }
        }
    }

    /// Tampers in a way that must end the process. The rollback starts it again.
    func endTargets(at call: String, ofThread name: String? = "amas-log", by effect: String) async throws {
        rollback.add { try await cluster.start(targets) }
        try await tamper(with: call, ofThread: name, by: effect)
        try await cluster.waitForEnd(of: targets)
    }
}
