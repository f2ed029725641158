import AgentRuntime
import AnalysisKit
import Synchronization

/// Sends requests at a steady rate, whether earlier ones are answered or not.
///
/// Whoever waits for a slow answer before asking again asks less often just while the server is slow, and so hides what
/// other users feel (Tene's "coordinated omission"). A node that is busy itself asks later, never faster.
struct OpenLoop: Sendable {
    var requests: Int
    var perSecond: Int
    var maximumInFlight: Int

    struct Sample: Sendable {
        var number: Int
        /// Nil where no answer came.
        var page: (status: Int, bytes: Int)?
        var milliseconds: Double

        /// No answer, or the server's own error, or its refusal to take so many requests.
        var isFailed: Bool { page.map { $0.status >= 500 || $0.status == 429 } ?? true }
    }

    private final class InFlight: Sendable {
        let count = Atomic(0)
    }

    /// - Returns: the samples in the order in which they were sent.
    /// - Throws: what ends the run; anything else that keeps a request from its answer is a failed sample.
    func run(
        _ send: @escaping @Sendable () async throws(AgentError) -> WebPage
    ) async throws(AgentError) -> [Sample] {
        let (inFlight, maximum) = (InFlight(), maximumInFlight)
        let results = await withTaskGroup(of: Result<Sample, AgentError>.self) { group in
            var due = ContinuousClock.now
            for number in 0..<requests {
                try? await Task.sleep(until: due, clock: .continuous)
                due = max(due, .now) + .seconds(1) / perSecond
                if Task.isCancelled { break }
                group.addTask {
                    defer { inFlight.count.wrappingSubtract(1, ordering: .relaxed) }
                    let sent = ContinuousClock.now
                    var sample = Sample(number: number, milliseconds: 0)
                    if inFlight.count.wrappingAdd(1, ordering: .relaxed).newValue <= maximum {
                        do throws(AgentError) {
                            let page = try await send()
                            sample.page = (page.status, page.body.count)
                        } catch {
                            if error.endsRun { return .failure(error) }
                        }
                    }
                    sample.milliseconds = 1_000 * (ContinuousClock.now - sent).seconds
                    return .success(sample)
                }
            }
            return await group.reduce(into: []) { $0.append($1) }
        }
        if Task.isCancelled { throw .cancelled }
        var samples: [Sample] = []
        for result in results { samples.append(try result.get()) }
        return samples.sorted { $0.number < $1.number }
    }
}
