import Access
import ClusterState
import FoundationEssentials
import Logging
import Orchestration
import TextEncoding

/// Sees to it that somebody can log in to a new cluster: whoever leads it makes the user `admin`.
public final class FirstAdministrator: Sendable {
    private static let pause = Duration.milliseconds(500)
    public static let fileName = "admin-password"

    private let cluster: Cluster
    private let access: AccessControl
    private let passwordFile: String?
    private let dataFolder: String
    private let logger: Logger

    /// - Parameter passwordFile: nil to have the password made up, and written into the data folder.
    init(cluster: Cluster, access: AccessControl, passwordFile: String?, dataFolder: String, logger: Logger) {
        self.cluster = cluster
        self.access = access
        self.passwordFile = passwordFile
        self.dataFolder = dataFolder
        self.logger = logger
    }

    var duty: LeaderDuty {
        LeaderDuty(name: "create the first user", wakesOn: LeaderDuty.timeOnly) { [self] _ in
            let state = cluster.state
            guard state.machineVersion >= ClusterState.accessSince, !state.hasUsers else { return .idle }
            await make()
            return .sleep(Self.pause)
        }
    }

    private func make() async {
        do throws(AccessFailure) {
            let password = try givenPassword()
            guard let made = try await access.makeFirstAdministrator(password: password) else { return }
            guard password == nil else {
                return logger.notice("created the first user", metadata: ["user": "\(made.name)"])
            }
            keep(made.password, of: made.name)
        } catch {
            logger.warning("cannot create the first user yet", metadata: ["reason": "\(error)"])
        }
    }

    private func givenPassword() throws(AccessFailure) -> String? {
        guard let passwordFile else { return nil }
        guard let text = try? String(contentsOfFile: passwordFile, encoding: .utf8).trimmed, !text.isEmpty else {
            throw .invalid(field: "admin.password_file", reason: "cannot be read, or is empty")
        }
        return text
    }

    private func keep(_ password: String, of name: String) {
        let path = "\(dataFolder)/\(Self.fileName)"
        do throws(FileError) {
            try DurableFile.write(Array("\(password)\n".utf8), to: path, mode: 0o600, force: true)
            logger.notice(
                "created the first user; the password is in a file",
                metadata: ["user": "\(name)", "file": "\(path)"])
        } catch {
            logger.error(
                "cannot write the first user's password; set one with `amas users change` and the operator key",
                metadata: ["user": "\(name)", "reason": "\(error)"])
        }
    }
}
