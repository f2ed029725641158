import FoundationEssentials
import Glibc

/// PostgreSQL's server programs on this machine, and how to run them.
public struct PostgresInstallation: Sendable {
    /// The account that runs the server for root, because PostgreSQL refuses to run as root.
    struct Account: Sendable {
        let user: uid_t
        let group: gid_t
    }

    private let directory: String
    let account: Account?

    /// Looks in Debian's and Red Hat's directories, newest version first, then in `PATH`.
    /// - Parameter dataDirectory: of an earlier start. Only its major version can open it.
    public static func find(for dataDirectory: String) -> PostgresInstallation? {
        let files = FileManager.default
        let stored = try? String(contentsOfFile: "\(dataDirectory)/data/PG_VERSION", encoding: .utf8)
        let wanted = stored.flatMap { Int($0.prefix(while: \.isNumber)) }
        let versioned = ["/usr/lib/postgresql/": "", "/usr/": "pgsql-"].flatMap { parent, prefix in
            ((try? files.contentsOfDirectory(atPath: parent)) ?? []).filter { $0.hasPrefix(prefix) }.compactMap {
                name in
                Int(name.dropFirst(prefix.count)).map { (version: $0, path: "\(parent)\(name)/bin") }
            }
        }
        let preferred = versioned.sorted { $0.version == wanted || ($1.version != wanted && $0.version > $1.version) }
        let path = (ProcessInfo.processInfo.environment["PATH"] ?? "").split(separator: ":").map(String.init)
        let directory = (preferred.map(\.path) + path.filter { $0.hasPrefix("/") }).first { directory in
            ["initdb", "postgres"].allSatisfy { files.isExecutableFile(atPath: "\(directory)/\($0)") }
        }
        guard let directory else { return nil }
        guard geteuid() == 0 else { return PostgresInstallation(directory: directory, account: nil) }
        return (getpwnam("postgres") ?? getpwnam("nobody")).map {
            PostgresInstallation(
                directory: directory, account: Account(user: $0.pointee.pw_uid, group: $0.pointee.pw_gid))
        }
    }

    /// The program is sent SIGINT, PostgreSQL's fast shutdown, if this process dies.
    func command(_ program: String, _ arguments: [String]) -> [String] {
        let identity = account.map { ["--reuid=\($0.user)", "--regid=\($0.group)", "--clear-groups"] } ?? []
        return ["setpriv", "--pdeathsig=INT"] + identity + ["env", "--chdir=/", "\(directory)/\(program)"] + arguments
    }
}
