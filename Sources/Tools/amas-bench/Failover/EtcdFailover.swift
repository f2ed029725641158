import Glibc
import Synchronization

extension Etcd {
    /// What clients of the other two members notice of a fault of the leader's: milliseconds from its beginning to the first answer
    /// to a put that was sent after it. They put as often as those of `TaskLoad` submit, and know whom not to ask:
    /// better than any balancer could do for them.
    func firstSuccess(after fault: LeaderFault, clients: Int) async throws -> Double {
        let leader = try await leader()
        let watch = FirstAnswer()
        let load = Task { await put(at: members.ids.filter { $0 != leader }, clients: clients, watch) }
        defer { load.cancel() }
        try await Task.sleep(for: .milliseconds(500))
        let process = try members.process(leader)
        watch.begins(at: try await fault.begin(at: process, peerPorts: peerPorts))
        for _ in 0..<5000 where watch.milliseconds == nil { try await Task.sleep(for: .milliseconds(2)) }
        try await fault.end(at: process)
        if fault == .killed {
            try await members.end(of: leader)
            try await members.start(leader)
        }
        guard let time = watch.milliseconds else {
            throw BenchmarkFailure(description: "\(name) did not respond for ten seconds")
        }
        return time
    }

    /// Open loop: a request that is held keeps no other from being sent.
    private func put(at survivors: [Int], clients: Int, _ watch: FirstAnswer) async {
        await withDiscardingTaskGroup { group in
            var number = 0
            while !Task.isCancelled {
                for _ in 0..<clients {
                    let member = survivors[number % survivors.count]
                    number += 1
                    group.addTask {
                        let begun = ContinuousClock.now
                        if await put(at: member, within: .seconds(10)) { watch.answered(begun) }
                    }
                }
                try? await Task.sleep(for: .milliseconds(TaskLoad.paceMilliseconds))
            }
            group.cancelAll()
        }
    }
}

/// When the first request was answered that was sent after a moment.
private final class FirstAnswer: Sendable {
    private struct Answer {
        var begun: ContinuousClock.Instant
        var answered: ContinuousClock.Instant
    }

    private struct State {
        var moment: ContinuousClock.Instant?
        var answers: [Answer] = []
    }

    private let state = Mutex(State())

    func begins(at moment: ContinuousClock.Instant) {
        state.withLock { $0.moment = moment }
    }

    func answered(_ begun: ContinuousClock.Instant) {
        let answer = Answer(begun: begun, answered: .now)
        state.withLock { $0.answers.append(answer) }
    }

    var milliseconds: Double? {
        state.withLock { state in
            guard let moment = state.moment,
                let first = state.answers.filter({ $0.begun > moment }).map(\.answered).min()
            else { return nil }
            return (first - moment) / .milliseconds(1)
        }
    }
}
