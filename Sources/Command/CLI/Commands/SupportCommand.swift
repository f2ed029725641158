import Access
import ArgumentParser
import Glibc
import Node
import Telemetry

struct SupportCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "support", abstract: "Collect diagnostics for support.", subcommands: [Bundle.self]
    )

    struct Bundle: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Write each node's cluster view, health and metrics to a redacted archive.",
            discussion: """
                Queries each node (--url or AMAS_NODES) directly, so it works without a quorum; after five minutes \
                without one, only the operator key (http.api_key_file) is accepted. With --config, adds that node's \
                settings and amas doctor findings. The archive contains no tasks or results. Anything that could not \
                be collected is listed in missing.txt, and the exit code is then 3.
                """)
        @Option(help: "Archive to create; it must not exist.") var file = "amas-support.tar.gz"
        @Option(help: "Node log file whose last 8 MiB are added. Can be repeated.") var log: [String] = []
        @OptionGroup var node: ConfigurationOptions
        @OptionGroup var options: ClientOptions

        private static let logBytes = 8 << 20
        private static let sources = [
            ("cluster.json", "/api/v1/cluster"), ("health.json", "/api/v1/health"), ("metrics.txt", "/metrics"),
        ]

        func run() async throws {
            var files = ["about.txt": "\(Version.text)\n\(WallTime.system().rfc3339)\n"]
            var missing: [String] = []
            func add(_ name: String, _ content: () throws -> String) {
                do {
                    files[name] = try content()
                } catch {
                    missing.append("\(name): \((error as? CommandFailure)?.message ?? "\(error)")")
                }
            }
            let nodes = try options.nodes()
            for (name, path) in Self.sources {
                for (place, reply) in await nodes.get(path).enumerated() {
                    add("endpoint-\(place + 1)/\(name)") {
                        String(decoding: try reply.result.get().bytes, as: UTF8.self)
                    }
                }
            }
            if node.config != nil {
                add("configuration.yaml") { try node.load().description }
                add("doctor.txt") {
                    NodeCheckup(configuration: try node.load(), file: node.config, now: time(nil)).findings
                        .map { "\($0.subject): \($0.problem)\n" }.joined()
                }
            }
            for (place, path) in log.enumerated() { add("log-\(place + 1).txt") { try Self.lastLines(of: path) } }
            if !missing.isEmpty { files["missing.txt"] = missing.joined(separator: "\n") + "\n" }
            let archive = try TarArchive.gzipped(files.map { ("amas-support/\($0)", Self.redacted($1, named: $0)) })
            try CommandFailure.reporting { try DurableFile.write(archive, to: file, mode: 0o600, force: false) }
            Terminal.output(file)
            guard missing.isEmpty else {
                throw CommandFailure(
                    code: .degraded, message: (["missing from the archive:"] + missing).joined(separator: "\n  "))
            }
        }

        /// Metrics hold fixed words and numbers, of which a long one would pass for a card's.
        private static func redacted(_ text: String, named name: String) -> String {
            name.hasSuffix("/metrics.txt") ? text : Redactor.strict.redactDocument(text)
        }

        /// Whole lines only: half a secret would not be recognised.
        private static func lastLines(of path: String) throws(CommandFailure) -> String {
            func failure() -> CommandFailure {
                CommandFailure(code: .failed, message: "cannot read \(path): \(String(cString: strerror(errno)))")
            }
            let descriptor = open(path, O_RDONLY | O_CLOEXEC)
            guard descriptor >= 0 else { throw failure() }
            defer { close(descriptor) }
            let offset = max(0, lseek(descriptor, 0, SEEK_END) - logBytes)
            var bytes = [UInt8](repeating: 0, count: logBytes)
            let count = pread(descriptor, &bytes, logBytes, offset)
            guard count >= 0 else { throw failure() }
            let lines = offset == 0 ? bytes[..<count] : bytes[..<count].drop { $0 != UInt8(ascii: "\n") }.dropFirst()
            return String(decoding: lines, as: UTF8.self)
        }
    }
}
