import CPlatform
public import Glibc

/// How a program is started. The child leads a process group, has default signal handling, and inherits no descriptor but
/// the standard ones.
public struct Launch: Sendable {
    /// What a standard descriptor of the child is connected to.
    public enum Channel: Sendable {
        case inherited
        case null
        case descriptor(Int32)
        case appending(toFile: String)
    }

    public struct Failure: Error {
        /// The value of `errno`.
        public let code: Int32
    }

    public var input = Channel.null
    public var output = Channel.inherited
    public var errors = Channel.inherited
    /// Whether the child also leads a session, which has no terminal and is scheduled apart from this process.
    public var leadsSession = false
    /// Whether a program name without a slash is looked up in `PATH`.
    public var searchesPath = false
    private let arguments: [String]
    private let environment: [String]

    /// - Parameters:
    ///   - arguments: the program, and then its arguments.
    ///   - environment: all of the child's variables, as `NAME=value`.
    public init(_ arguments: [String], environment: [String]) {
        self.arguments = arguments
        self.environment = environment
    }

    /// - Returns: the child, which the caller must wait for.
    public func start() throws(Failure) -> pid_t {
        var actions = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&actions)
        defer { posix_spawn_file_actions_destroy(&actions) }
        Self.connect(STDIN_FILENO, to: input, in: &actions)
        Self.connect(STDOUT_FILENO, to: output, in: &actions)
        Self.connect(STDERR_FILENO, to: errors, in: &actions)
        amas_spawn_close_from(&actions, STDERR_FILENO + 1)

        var attributes = posix_spawnattr_t()
        posix_spawnattr_init(&attributes)
        defer { posix_spawnattr_destroy(&attributes) }
        // Blocked and ignored signals would be inherited.
        var signals = sigset_t()
        sigemptyset(&signals)
        posix_spawnattr_setsigmask(&attributes, &signals)
        sigfillset(&signals)
        posix_spawnattr_setsigdefault(&attributes, &signals)
        // The leader of a session leads a process group too.
        posix_spawnattr_setpgroup(&attributes, 0)
        let group = leadsSession ? Int32(amas_spawn_set_session()) : POSIX_SPAWN_SETPGROUP
        posix_spawnattr_setflags(&attributes, Int16(group | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF))

        let argv = arguments.map { strdup($0) } + [nil]
        let envp = environment.map { strdup($0) } + [nil]
        defer { for pointer in argv + envp { free(pointer) } }
        var child: pid_t = 0
        let code =
            searchesPath
            ? posix_spawnp(&child, arguments[0], &actions, &attributes, argv, envp)
            : posix_spawn(&child, arguments[0], &actions, &attributes, argv, envp)
        guard code == 0 else { throw Failure(code: code) }
        return child
    }

    private static func connect(_ number: Int32, to channel: Channel, in actions: inout posix_spawn_file_actions_t) {
        switch channel {
        case .inherited: break
        case .null:
            posix_spawn_file_actions_addopen(
                &actions, number, "/dev/null", number == STDIN_FILENO ? O_RDONLY : O_WRONLY, 0)
        case .descriptor(let descriptor): posix_spawn_file_actions_adddup2(&actions, descriptor, number)
        case .appending(let path):
            posix_spawn_file_actions_addopen(&actions, number, path, O_WRONLY | O_CREAT | O_APPEND, 0o600)
        }
    }
}
