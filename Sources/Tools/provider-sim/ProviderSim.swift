import ArgumentParser
import Glibc

/// Stands in for AI providers, with their quirks and with faults on request.
@main
struct ProviderSim: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "provider-sim", abstract: "Simulates AI providers in every wire dialect, with fault injection.",
        discussion: manual)

    @Option(help: "Port to listen on; 0 picks a free one.")
    var port: Int

    @Option(help: "The address to listen on.")
    var host = "127.0.0.1"

    @Option(help: "Number of event loops.")
    var threads = 1

    @Option(help: "Random seed: the same seed gives the same faults to the same calls.")
    var seed: UInt64 = 1

    func validate() throws {
        guard 0...65_535 ~= port else { throw ValidationError("--port must be from 0 to 65535.") }
        guard 1...1_024 ~= threads else { throw ValidationError("--threads must be from 1 to 1024.") }
    }

    func run() throws {
        // Blocked before any other thread exists, so that only the wait below takes them.
        var signals = sigset_t()
        sigemptyset(&signals)
        sigaddset(&signals, SIGTERM)
        sigaddset(&signals, SIGINT)
        pthread_sigmask(SIG_BLOCK, &signals, nil)
        allowManyConnections()
        let server = try Server(host: host, port: port, threads: threads, seed: seed)
        let line = "listening on http://\(host):\(server.port) tls-fault https://\(host):\(server.tlsFaultPort)\n"
        _ = line.withCString { write(STDOUT_FILENO, $0, strlen($0)) }
        var signal: Int32 = 0
        sigwait(&signals, &signal)
    }

    private func allowManyConnections() {
        var limit = rlimit()
        getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
        limit.rlim_cur = limit.rlim_max
        setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
    }
}
