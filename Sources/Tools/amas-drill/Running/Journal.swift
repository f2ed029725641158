import Foundation
import Synchronization

/// What a drill did and noticed. Each entry is shown at once.
final class Journal: Sendable {
    /// A line of `journal.ndjson`.
    struct Entry: Codable, Sendable {
        enum Event: String, Codable { case inject, rollback, recovered, note, violation, error }

        /// Seconds since the drill began.
        var at: Double
        var event: Event
        var text: String
        var gate: Gate?

        var line: String { String(format: "%7.2f s  ", at) + "\(event): \(text)" }
    }

    let clock = DrillClock()
    private let record = Mutex<[Entry]>([])

    var entries: [Entry] { record.withLock { $0 } }

    func note(_ text: String) { add(.note, text) }
    func violation(of gate: Gate, _ text: String) { add(.violation, text, gate: gate) }

    func add(_ event: Entry.Event, _ text: String, gate: Gate? = nil) {
        let entry = Entry(at: clock.now, event: event, text: text, gate: gate)
        record.withLock { $0.append(entry) }
        showProgress(entry.line)
    }

    /// Runs `work`, and records its failure instead of throwing it: a drill that fails still has a report.
    @discardableResult
    func attempt<Value>(_ work: () async throws -> Value) async -> Value? {
        do {
            return try await work()
        } catch {
            add(.error, error is CancellationError ? "interrupted" : "\(error)")
            return nil
        }
    }
}

/// Writes a line to standard error; standard output is for reports.
func showProgress(_ line: String) { try? FileHandle.standardError.write(contentsOf: Data((line + "\n").utf8)) }
