import Egress
import Node

/// Asks every node for what only it knows, all at once. Needs no quorum.
struct NodeClients: Sendable {
    typealias Reply = (url: String, result: Result<ClusterClient.Answer, CommandFailure>)

    let clients: [(url: String, client: ClusterClient)]
    /// A node that stands still must not keep the others' answers waiting for long.
    private static let patience = Duration.seconds(5)

    /// In the order of the nodes.
    func get(_ path: String) async -> [Reply] {
        await withTaskGroup(of: (place: Int, reply: Reply).self) { group in
            for (place, (url, client)) in clients.enumerated() {
                group.addTask {
                    do throws(CommandFailure) {
                        let answer = try await client.request(.get, path, patience: min(client.timeout, Self.patience))
                        return (place, (url, .success(answer)))
                    } catch {
                        return (place, (url, .failure(error)))
                    }
                }
            }
            var replies: [(place: Int, reply: Reply)] = []
            for await reply in group { replies.append(reply) }
            return replies.sorted { $0.place < $1.place }.map(\.reply)
        }
    }
}

extension [NodeClients.Reply] {
    /// - Throws: why not, if no node has answered.
    func answers() throws(CommandFailure) -> [ClusterClient.Answer] {
        let answers = compactMap { try? $0.result.get() }
        guard answers.isEmpty else { return answers }
        let failures = compactMap { reply -> CommandFailure? in
            if case .failure(let failure) = reply.result { failure } else { nil }
        }
        throw CommandFailure(
            code: failures.first { $0.code == .access }?.code ?? failures.first?.code ?? .failed,
            message: Set(failures.map(\.message)).sorted().joined(separator: "\n"))
    }
}
