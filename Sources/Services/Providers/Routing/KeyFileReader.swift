import Egress
import FoundationEssentials
import Logging
import Synchronization
import TextEncoding
import Threads

/// Rereads key files, so that another process can renew a token without a reload.
final class KeyFileReader: Sendable {
    /// With one thread, an older read can never replace a newer one.
    fileprivate let thread = BlockingThreads(name: "provider-keys", threads: 1, waiting: 256)
    /// The unusable files that were already logged.
    fileprivate let reported = Mutex<Set<String>>([])
}

extension ProviderRouter {
    /// A file that is missing, empty or invalid leaves its last key in use: its writer may not have finished.
    func rereadKeyFiles() async {
        guard providers.contains(where: { !$0.keyFiles.isEmpty }) else { return }
        _ = await keyFiles.thread.run { self.readKeyFiles() }
    }

    private func readKeyFiles() {
        var files: [String: Secret] = [:]
        for path in Set(providers.flatMap(\.keyFiles)) {
            files[path] = Secret((try? String(contentsOfFile: path, encoding: .utf8))?.trimmed ?? "")
        }
        let unusable = state.withLock { $0.board.replaceKeys(from: files) }
        let new = keyFiles.reported.withLock { reported in
            defer { reported = unusable }
            return unusable.subtracting(reported)
        }
        for path in new {
            logger.warning(
                "provider key file is unreadable or invalid; using the last key", metadata: ["file": "\(path)"])
        }
    }
}
