import AgentRuntime
import AnalysisKit
import Egress
import Glibc

/// A server that tells of registrations in plain text (RFC 3912).
public struct WHOISServer: Sendable, Hashable, Codable, CustomStringConvertible {
    public var host: String
    public var port: UInt16

    public init(host: String, port: UInt16 = 43) {
        self.host = host
        self.port = port
    }

    public var description: String { "\(host):\(port)" }

    /// - Throws: `refusedTarget`, `unreachable`, and what ends the run.
    func ask(_ question: String, in context: ToolContext) async throws(AgentError) -> String {
        let limits = context.limits
        let destination: CheckedDestination
        do throws(EgressError) {
            destination = try await context.client.resolve(
                userTarget: host, port: port, within: limits.security.whoisTime)
        } catch {
            throw AgentError(error, at: host)
        }
        return try await context.threads.run(deadline: context.deadline) { interrupt throws(AgentError) in
            try Self.answer(to: question, from: destination, limits, interrupt)
        }
    }

    /// The server ends the connection behind its answer.
    private static func answer(
        to question: String, from destination: CheckedDestination, _ limits: Limits, _ interrupt: Interrupt
    ) throws(AgentError) -> String {
        let end = ContinuousClock.now + limits.security.whoisTime
        let descriptor: Int32
        do throws(EgressError) {
            descriptor = try destination.connect(within: limits.security.whoisTime)
        } catch {
            throw AgentError(error, at: destination.description)
        }
        defer { close(descriptor) }
        let line = Array("\(question)\r\n".utf8)
        guard send(descriptor, line, line.count, Int32(MSG_NOSIGNAL)) == line.count else {
            throw .unreachable(destination.description, reason: "did not accept the query")
        }
        var (answer, piece): ([UInt8], [UInt8]) = ([], [UInt8](repeating: 0, count: 8_192))
        while answer.count < limits.security.whoisBytes {
            try interrupt.check()
            guard ContinuousClock.now < end else {
                throw .unreachable(destination.description, reason: "did not complete its response in time")
            }
            // Woken now and then, to see whether anybody still wants to know.
            var waiting = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
            guard poll(&waiting, 1, 200) > 0 else { continue }
            let count = recv(descriptor, &piece, piece.count, 0)
            guard count > 0 else { break }
            answer += piece.prefix(count)
        }
        return String(decoding: answer.prefix(limits.security.whoisBytes), as: UTF8.self)
    }
}
