import Foundation
import LoopbackServer
import TestSupport

/// A TLS server in front of a ``LoopbackServer``: HAProxy with a certificate of a private authority, both made for the
/// test. It offers HTTP/2, and tells the server behind it in `x-protocol` what was spoken.
final class TLSFront {
    let port: UInt16
    /// The authority, in PEM.
    let authority: String
    private let folder: URL
    private let process: Process

    static let isInstalled = program("haproxy") != nil && program("openssl") != nil

    struct Failed: Error {
        let what: String
    }

    /// `names` are the certificate's, such as `DNS:a.test` or `IP:127.0.0.1`.
    init(to server: LoopbackServer, names: String, protocols: String = "h2,http/1.1") async throws {
        folder = FileManager.default.temporaryDirectory.appendingPathComponent("tls-front-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        authority = folder.appendingPathComponent("ca.pem").path
        try TLSFront.makeCertificates(in: folder, names: names)
        port = UInt16(try TestPort.next())
        let configuration = """
            defaults
              mode http
              option abortonclose
              timeout connect 5s
              timeout client 60s
              timeout server 60s
            listen front
              bind 127.0.0.1:\(port) ssl crt \(folder.path)/server.pem alpn \(protocols)
              http-request set-header x-protocol %[req.ver]
              server behind 127.0.0.1:\(server.port)

            """
        try configuration.write(to: folder.appendingPathComponent("haproxy.cfg"), atomically: true, encoding: .utf8)
        process = Process()
        process.executableURL = TLSFront.program("haproxy")
        process.arguments = ["-db", "-q", "-f", folder.appendingPathComponent("haproxy.cfg").path]
        process.standardError = FileHandle.nullDevice
        try process.start()
        let port = self.port
        guard await eventually(within: .seconds(20), { TestPort.isListening(Int(port)) }) else {
            stop()
            throw Failed(what: "haproxy does not listen")
        }
    }

    func stop() {
        if process.isRunning { process.terminate() }
        process.sleepUntilExit()
        try? FileManager.default.removeItem(at: folder)
    }

    private static func makeCertificates(in folder: URL, names: String) throws {
        let key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
        try "subjectAltName=\(names)\n".write(
            to: folder.appendingPathComponent("names"), atomically: true, encoding: .utf8)
        try openssl(
            ["req", "-x509"] + key + ["-keyout", "ca.key", "-out", "ca.pem", "-subj", "/CN=authority", "-days", "2"],
            in: folder)
        try openssl(["req"] + key + ["-keyout", "server.key", "-out", "server.csr", "-subj", "/CN=server"], in: folder)
        try openssl(
            [
                "x509", "-req", "-in", "server.csr", "-CA", "ca.pem", "-CAkey", "ca.key", "-CAcreateserial", "-days",
                "2", "-extfile", "names",
            ]
                + ["-out", "server.crt"], in: folder)
        let parts = try ["server.crt", "server.key"].map {
            try String(contentsOf: folder.appendingPathComponent($0), encoding: .utf8)
        }
        try parts.joined().write(to: folder.appendingPathComponent("server.pem"), atomically: true, encoding: .utf8)
    }

    private static func openssl(_ arguments: [String], in folder: URL) throws {
        let process = Process()
        process.executableURL = program("openssl")
        process.arguments = arguments
        process.currentDirectoryURL = folder
        process.standardError = FileHandle.nullDevice
        process.standardOutput = FileHandle.nullDevice
        try process.start()
        process.sleepUntilExit()
        guard process.terminationStatus == 0 else { throw Failed(what: "openssl \(arguments)") }
    }

    private static func program(_ name: String) -> URL? {
        ["/usr/sbin", "/usr/bin", "/usr/local/sbin", "/usr/local/bin"].map {
            URL(fileURLWithPath: $0).appendingPathComponent(name)
        }
        .first { FileManager.default.isExecutableFile(atPath: $0.path) }
    }
}
