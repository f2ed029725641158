import FoundationEssentials

/// A task queue whose tasks and results are in Redis (`cluster/benchmarks/tasks/queues.py`).
struct QueuePeer: Sendable {
    /// When Redis writes what it was told to its disk.
    enum Syncs: String, CaseIterable, Sendable {
        /// As it comes: what is not yet done is lost with the machine.
        case never
        /// Before it answers.
        case always

        var words: String { self == .never ? "without fsync" : "with fsync" }
    }

    struct Measurement: Sendable {
        var perSecond: Double
        /// Milliseconds until the result is there; with one client only.
        var p50: Double
        var p99: Double
    }

    var library: String
    var syncs: Syncs
    var name: String

    /// - Parameters:
    ///   - code: what the task looks through.
    ///   - command: runs the client.
    func measure(
        _ code: String, clients: Int, seconds: Int, command: String, folder: String
    ) async throws -> Measurement {
        let file = "\(folder)/code"
        try Data(code.utf8).write(to: URL(filePath: file))
        let output = try await Shell.run("\(command) \(syncs) \(library) \(clients) \(seconds) <'\(file)' 2>&1")
        let words = output.split(separator: "\n").last.map { $0.split(separator: " ") } ?? []
        let numbers = words.dropFirst().compactMap { Double($0) }
        guard words.first == "measured", numbers.count == 3 else {
            throw BenchmarkFailure(description: "\(name) returned no result: \(output.suffix(400))")
        }
        return Measurement(perSecond: numbers[0], p50: numbers[1], p99: numbers[2])
    }
}
