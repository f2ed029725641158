import Glibc

/// The process begins anew, under the same number, with the words and variables that it was started with.
public enum ProcessRestart {
    /// Returns only if it could not. Whoever calls has closed what must not be cut off.
    public static func attempt() -> CommandFailure {
        // As whoever starts a node has it: the threads of the pools block signals, and what is ignored stays so.
        for number in [SIGTERM, SIGINT, SIGHUP] { signal(number, SIG_DFL) }
        var none = sigset_t()
        sigemptyset(&none)
        pthread_sigmask(SIG_SETMASK, &none, nil)
        execv("/proc/self/exe", CommandLine.unsafeArgv)
        return CommandFailure(
            code: .failed, message: "cannot restart: \(String(cString: strerror(errno))); start this node again")
    }
}
