import AgentRuntime
import Egress
import FoundationEssentials
import Glibc
import JSON
import Node

/// What `amas login` was given.
struct SavedLogin: Codable, Equatable, Sendable {
    /// Where the tokens may be sent: nobody else gets to see them.
    var urls: [String]
    var name: String
    var accessToken: String
    var refreshToken: String
    /// Seconds since 1970, by this machine's clock.
    var expiresAt: Int
    /// True for a login to `amas dev`, which applies only while that runs at the same URL.
    var isForDevNode: Bool?

    /// - Parameter answer: of a login or a refresh.
    /// - Throws: exit code 1 for an answer that is none.
    init(_ answer: JSONValue, urls: [String]) throws(CommandFailure) {
        guard let access = answer["access_token"]?.stringValue, let refresh = answer["refresh_token"]?.stringValue,
            let seconds = answer["expires_in"]?.integerValue
        else { throw CommandFailure(code: .failed, message: "the response has no tokens: is this an AMAS cluster?") }
        self.urls = urls
        name = answer["user"]?["name"]?.stringValue ?? ""
        accessToken = access
        refreshToken = refresh
        expiresAt = time(nil) + Int(seconds)
        if namesRunningDevNode { isForDevNode = true }
    }

    var namesRunningDevNode: Bool { urls == [DevNodeFile.current?.runningNode()?.url] }

    /// Not when the token is about to end while it is on its way.
    var isFresh: Bool { time(nil) + 30 < expiresAt }

    /// Whether all of these are the cluster's that the login is of.
    func covers(_ urls: [String]) -> Bool {
        let known = Set(self.urls.compactMap { try? EgressURL($0).endpoint })
        return urls.allSatisfy { url in
            guard let endpoint = try? EgressURL(url).endpoint else { return false }
            return known.contains(endpoint)
        }
    }
}

/// The file with the login of this user of the machine. Nobody else can read it.
struct LoginFile: Sendable {
    var path: String

    /// Nil without a home.
    static var standard: LoginFile? {
        UserDirectory.configuration.map { LoginFile(path: "\($0)/login.json") }
    }

    /// Nil if nobody has logged in.
    func read() -> SavedLogin? {
        guard let bytes = try? DurableFile.read(path), let login = try? AgentJSON.decode(SavedLogin.self, from: bytes)
        else { return nil }
        return login.isForDevNode != true || login.namesRunningDevNode ? login : nil
    }

    func write(_ login: SavedLogin) throws(CommandFailure) {
        do {
            try UserDirectory.create(URL(filePath: path).deletingLastPathComponent().path)
            try DurableFile.write(try AgentJSON.encode(login), to: path, mode: 0o600, force: true)
        } catch {
            throw CommandFailure(code: .failed, message: "cannot save the login: \(error)")
        }
    }

    func remove() { unlink(path) }

    // MARK: Refreshing

    /// How long another command may take that refreshes the same login.
    private static let patience = Duration.seconds(30)

    /// A token that is good for a while yet.
    /// - Throws: exit code 6 if the login has ended.
    func accessToken(timeout: Duration) async throws(CommandFailure) -> Secret {
        if let login = read(), login.isFresh { return Secret(login.accessToken) }
        // A refresh token can be used once: whoever comes second takes what the first was given.
        let lock = try await lock()
        defer { close(lock) }
        guard let login = read() else { throw Self.ended }
        if login.isFresh { return Secret(login.accessToken) }
        let client = try ClusterClient(urls: login.urls, credential: .anonymous, timeout: timeout)
        let answer: ClusterClient.Answer
        do throws(CommandFailure) {
            answer = try await client.request(
                .post, "/api/v1/auth/refresh", body: ["refresh_token": .string(login.refreshToken)])
        } catch {
            throw error.code == .access ? Self.ended : Self.addingRemedy(to: error)
        }
        let refreshed = try SavedLogin(answer.body, urls: login.urls)
        try write(refreshed)
        return Secret(refreshed.accessToken)
    }

    /// Begins a login of the same user, which takes the place of this one.
    func renew(_ login: SavedLogin, with password: Secret, timeout: Duration) async throws(CommandFailure) {
        let client = try ClusterClient(urls: login.urls, credential: .anonymous, timeout: timeout)
        let answer = try await client.request(
            .post, "/api/v1/auth/login",
            body: ["name": .string(login.name), "password": .string(password.reveal())])
        let renewed = try SavedLogin(answer.body, urls: login.urls)
        // Another command may be about to write what it was given for the old one.
        let lock = try await lock()
        defer { close(lock) }
        try write(renewed)
        // From here on `amas logout` would not end it.
        let old = try ClusterClient(urls: login.urls, credential: .key(Secret(login.accessToken)), timeout: timeout)
        _ = try? await old.request(.post, "/api/v1/auth/logout")
    }

    /// For a cluster that does not respond. Its login takes precedence over a running `amas dev`.
    static func addingRemedy(to failure: CommandFailure) -> CommandFailure {
        let remedy = "you are logged in to this cluster; if it is gone, run amas logout --local"
        return CommandFailure(code: failure.code, message: "\(failure.message)\n\(remedy)")
    }

    private static let ended = CommandFailure(
        code: .access, message: "the login has expired or was revoked: run amas login")

    /// Held until the descriptor is closed.
    private func lock() async throws(CommandFailure) -> Int32 {
        let descriptor = open("\(path).lock", O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        let end = ContinuousClock.now + Self.patience
        while descriptor >= 0, ContinuousClock.now < end {
            if flock(descriptor, LOCK_EX | LOCK_NB) == 0 { return descriptor }
            guard errno == EWOULDBLOCK || errno == EINTR else { break }
            try? await Task.sleep(for: .milliseconds(50))
        }
        if descriptor >= 0 { close(descriptor) }
        throw CommandFailure(code: .failed, message: "cannot lock \(path).lock: another command may hold it")
    }
}

/// What a command shows the cluster to be let in.
enum ClientCredential: Sendable {
    case anonymous
    case key(Secret)
    case login(LoginFile)

    /// Asked before each request: the token of a login ends long before the login.
    func token(timeout: Duration) async throws(CommandFailure) -> Secret? {
        switch self {
        case .anonymous: nil
        case .key(let key): key
        case .login(let file): try await file.accessToken(timeout: timeout)
        }
    }
}
