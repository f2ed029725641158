import FoundationEssentials
import Glibc
import Programs

/// A PostgreSQL server on loopback that belongs to one local node and stops with it.
public struct PrivatePostgres: Sendable {
    /// Root's databases are kept here: the server's account cannot enter root's home directory.
    private static let systemDirectory = "/var/lib/amas-dev"
    private static let startTimeout = Duration.seconds(60)
    private static let pollInterval = Duration.milliseconds(10)

    /// The connection string, password included.
    public let url: String
    private let server: ChildProcess

    /// Creates the database cluster in `directory` if needed, and returns when the server accepts connections.
    public static func start(
        _ installation: PostgresInstallation, in directory: String
    ) async throws(CommandFailure) -> PrivatePostgres {
        let log = "\(directory).log"
        do {
            try create(directory, for: installation.account)
            let home = URL(filePath: directory).resolvingSymlinksInPath().path
            let password = try SecretFile.readOrCreate("\(directory)-password")
            try await initialize(home, password: password, installation)
            let port = try freePort()
            let options = ["-c", "listen_addresses=127.0.0.1", "-c", "unix_socket_directories=", "-p", "\(port)"]
            unlink(log)
            let server = try await ChildProcess.start(
                installation.command("postgres", ["-D", "\(home)/data"] + options), output: log, errors: log)
            let postgres = PrivatePostgres(
                url: "postgresql://amas:\(password)@127.0.0.1:\(port)/postgres?sslmode=disable", server: server)
            guard await postgres.becomesReady(pidFile: "\(home)/data/postmaster.pid") else {
                await postgres.stop()
                let lines = ((try? String(contentsOfFile: log, encoding: .utf8)) ?? "").split(separator: "\n")
                throw Script.Failure(description: lines.suffix(3).joined(separator: "\n"))
            }
            return postgres
        } catch {
            throw CommandFailure(
                code: .failed, message: "PostgreSQL did not start: \(error)\nUse --no-postgres to run without it.")
        }
    }

    public func stop() async {
        server.send(SIGINT)
        await server.exitCode()
    }

    private static func create(_ directory: String, for account: PostgresInstallation.Account?) throws {
        let files = FileManager.default
        guard !files.fileExists(atPath: directory) else { return }
        guard let account else { return try DurableFile.makeDirectory(directory) }
        let home = "\(systemDirectory)/\(UUID().uuidString.lowercased())"
        try files.createDirectory(atPath: systemDirectory, withIntermediateDirectories: true)
        try files.setAttributes([.posixPermissions: 0o755], ofItemAtPath: systemDirectory)
        try DurableFile.makeDirectory(home)
        try give(home, to: account)
        try files.createSymbolicLink(atPath: directory, withDestinationPath: home)
    }

    private static func initialize(_ home: String, password: String, _ installation: PostgresInstallation) async throws
    {
        let files = FileManager.default
        guard !files.fileExists(atPath: "\(home)/data") else { return }
        // Renamed into place, so that an interrupted first start leaves no half-initialized directory.
        let (draft, passwordFile) = ("\(home)/data.new", "\(home)/password")
        try? files.removeItem(atPath: draft)
        try DurableFile.write(Array(password.utf8), to: passwordFile, mode: 0o600, force: true)
        defer { unlink(passwordFile) }
        if let account = installation.account { try give(passwordFile, to: account) }
        let options = ["-U", "amas", "-A", "scram-sha-256", "--pwfile=\(passwordFile)", "-E", "UTF8", "--locale=C"]
        try await Script.run(installation.command("initdb", ["-D", draft] + options))
        try files.moveItem(atPath: draft, toPath: "\(home)/data")
    }

    private static func give(_ path: String, to account: PostgresInstallation.Account) throws(FileError) {
        guard lchown(path, account.user, account.group) == 0 else {
            throw .unwritable(path, String(cString: strerror(errno)))
        }
    }

    /// Reads the server's process ID and status from its PID file, as `pg_ctl --wait` does.
    private func becomesReady(pidFile: String) async -> Bool {
        let deadline = ContinuousClock.now + Self.startTimeout
        while server.isRunning, ContinuousClock.now < deadline {
            let lines = ((try? String(contentsOfFile: pidFile, encoding: .utf8)) ?? "").split(separator: "\n")
            if lines.first == "\(server.pid)", lines.last?.hasPrefix("ready") == true { return true }
            try? await Task.sleep(for: Self.pollInterval)
        }
        return false
    }

    private static func freePort() throws(Script.Failure) -> UInt16 {
        let probe = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        defer { close(probe) }
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = INADDR_LOOPBACK.bigEndian
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        let isBound = withUnsafeMutablePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(probe, $0, length) == 0 && getsockname(probe, $0, &length) == 0
            }
        }
        guard isBound else { throw Script.Failure(description: "no free port: \(String(cString: strerror(errno)))") }
        return UInt16(bigEndian: address.sin_port)
    }
}
