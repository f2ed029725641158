import FoundationEssentials

/// Whether a node that has answered many requests holds more memory than one that has answered some.
struct ResidentMemory {
    /// Of the figures.
    let name: String
    /// The node's, without a path.
    let url: String
    let key: String
    /// Asks for some seconds; gives the number of answers.
    let load: () async throws -> Int

    /// That the node's memory is compared after: caches and allocators have what they want by then.
    private static let settlingRequests = 20_000

    /// Prints the megabytes before and after.
    func measure(requests: Int) async throws {
        _ = try await answer(Self.settlingRequests)
        let before = try await residentMegabytes()
        let answered = try await answer(requests)
        let after = try await residentMegabytes()
        Report.say("after \(answered) more requests AMAS uses \(Int(after)) MB; before, \(Int(before)) MB")
        try Figure("\(name)_resident_before_64", before, "MB").print()
        try Figure("\(name)_resident_after_64", after, "MB").print()
    }

    private func answer(_ requests: Int) async throws -> Int {
        var answered = 0
        while answered < requests { answered += try await load() }
        return answered
    }

    private func residentMegabytes() async throws -> Double {
        let metrics = try await Shell.run("curl -sf -H 'Authorization: Bearer \(key)' '\(url)/metrics'")
        let name = "process_resident_memory_bytes "
        guard let line = metrics.split(separator: "\n").first(where: { $0.hasPrefix(name) }),
            let bytes = Double(line.dropFirst(name.count))
        else { throw BenchmarkFailure(description: "the node does not report its resident memory") }
        return bytes / 1e6
    }
}
