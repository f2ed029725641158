import Foundation
import LoopbackServer
import TestSupport

/// A real TLS server on a free port of 127.0.0.1: the one that OpenSSL brings. Its certificate is its own authority.
public final class TLSServer {
    struct NotListening: Error {}

    public let port: UInt16
    private let process = Process()

    public var url: String { "https://127.0.0.1:\(port)" }

    /// - Parameters:
    ///   - folder: for its key and its certificate.
    ///   - days: for which the certificate holds.
    ///   - key: as `openssl req -newkey` wants it.
    ///   - names: for which the certificate holds, as OpenSSL writes them.
    ///   - options: of `openssl s_server`.
    public init(
        in folder: String, days: Int, key: [String], names: String = "IP:127.0.0.1", _ options: String...
    ) throws {
        port = UInt16(try TestPort.next())
        let make = Process()
        make.executableURL = URL(fileURLWithPath: "/usr/bin/openssl")
        make.arguments =
            ["req", "-x509", "-newkey"] + key
            + ["-nodes", "-keyout", "key.pem", "-out", "cert.pem", "-days", "\(days)", "-subj", "/CN=localhost"]
            + ["-addext", "subjectAltName=\(names)"]
        make.currentDirectoryURL = URL(fileURLWithPath: folder)
        make.standardError = FileHandle.nullDevice
        try make.start()
        make.sleepUntilExit()
        process.executableURL = make.executableURL
        process.arguments =
            ["s_server", "-accept", "127.0.0.1:\(port)", "-cert", "cert.pem", "-key", "key.pem", "-quiet"] + options
        process.currentDirectoryURL = make.currentDirectoryURL
        process.standardInput = Pipe.make()
        process.standardOutput = FileHandle.nullDevice
        process.standardError = FileHandle.nullDevice
        try process.start()
        var patience = 500
        while !TestPort.isListening(Int(port)) {
            patience -= 1
            guard patience > 0 else {
                stop()
                throw NotListening()
            }
            usleep(10_000)
        }
    }

    public func stop() {
        // Started from a thread that takes no signals, it would not hear a politer one.
        kill(process.processIdentifier, SIGKILL)
        process.sleepUntilExit()
    }
}
