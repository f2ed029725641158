package import ClusterState
package import RaftServer
import SwiftProtobuf
import Synchronization

/// Diverts the first command that a request handler proposes into a batch. The handler's later commands go to the log
/// directly, so a handler works the same way inside and outside a flush.
package final class BatchPlace: Sendable {
    package typealias Reply = Result<Outcome, RequestError>

    private struct State {
        var isOpen = true
        var command: BatchedCommand?
        var proposer: CheckedContinuation<Reply?, Never>?
        var collector: CheckedContinuation<Void, Never>?
        var isSkipped = false
    }

    @TaskLocal package static var current: BatchPlace?

    package let chain: UInt32
    private let state = Mutex(State())

    package init(chain: UInt32) { self.chain = chain }

    /// Whether its command was left out because an earlier one of its chain has failed.
    package var isSkipped: Bool { state.withLock { $0.isSkipped } }

    /// Nil if the command needs an entry of its own.
    func propose(_ body: Command.OneOf_Body, act: Act?) async -> Reply? {
        guard state.withLock({ $0.isOpen }), let command = BatchedCommand(body, chain: chain, act: act) else {
            return nil
        }
        return await withCheckedContinuation { proposer in
            let isFirst = state.withLock { state in
                guard state.isOpen, state.command == nil else { return false }
                state.command = command
                state.proposer = proposer
                return true
            }
            if isFirst { close() } else { proposer.resume(returning: nil) }
        }
    }

    /// Must be called when the handler has returned.
    package func close() {
        let collector = state.withLock { state in
            state.isOpen = false
            return state.collector.take()
        }
        collector?.resume()
    }

    /// Waits until the handler has proposed a command, or has returned without one. Only one task may call it.
    package func command() async -> BatchedCommand? {
        await withCheckedContinuation { (collector: CheckedContinuation<Void, Never>) in
            let isOpen = state.withLock { state in
                if state.isOpen { state.collector = collector }
                return state.isOpen
            }
            if !isOpen { collector.resume() }
        }
        return state.withLock { $0.command }
    }

    fileprivate func resolve(_ reply: Reply) {
        let proposer = state.withLock { state in
            state.isSkipped = (try? reply.get()) == Outcome.skipped
            return state.proposer.take()
        }
        proposer?.resume(returning: reply)
    }
}

extension ClusterService {
    /// Commits the commands of these places in order and in as few entries as possible, and resumes their handlers.
    package func commit(_ places: [BatchPlace], tenant: String) async {
        var rest: [(place: BatchPlace, command: BatchedCommand)] = []
        for place in places {
            if let command = await place.command() { rest.append((place, command)) }
        }
        var count = rest.count
        while !rest.isEmpty {
            var commands = rest.prefix(count).map(\.command)
            commands.removeSubrange(state.batchLength(of: commands)...)
            let replies: [BatchPlace.Reply]
            do throws(RequestError) {
                replies = try await outcomes(of: commands, tenant: tenant).map { .success($0) }
            } catch {
                if case .tooLarge = error, commands.count > 1 {
                    count = commands.count / 2
                    continue
                }
                replies = commands.map { _ in .failure(error) }
            }
            var brokenChains: Set<UInt32> = []
            for (element, reply) in zip(rest, replies) {
                if (try? reply.get())?.breaksChain != false { brokenChains.insert(element.place.chain) }
                element.place.resolve(reply)
            }
            rest.removeFirst(replies.count)
            for (place, _) in rest where brokenChains.contains(place.chain) { place.resolve(.success(.skipped)) }
            rest.removeAll { brokenChains.contains($0.place.chain) }
        }
    }

    private func outcomes(of commands: [BatchedCommand], tenant: String) async throws(RequestError) -> [Outcome] {
        var batch = CommandsBatched()
        batch.commands = commands
        let outcome = try await propose(.commandsBatched(batch), tenant: tenant, act: nil, despiteCongestion: false)
        guard case .batch(let outcomes) = outcome else { return commands.map { _ in outcome } }
        return outcomes
    }
}
