package import APICore
import ClusterState
import JSON

/// A part of a conversation's history, for a client or a worker.
package struct HistoryPage: Sendable {
    /// A page ends with the item that reaches either of these.
    package static let byteLimit = 1 << 20
    package static let itemLimit = 1_000
    package static let starts = Int(Int32.min)...Int(Int32.max)
    package static let requestedItems = 1...Int(Int32.max)

    package var items: [[UInt8]] = []
    private let start: Int
    private let length: Int

    /// - Parameter start: a negative one counts from the end.
    private init(start: Int, length: Int) {
        self.start = start < 0 ? max(0, length + start) : min(start, length)
        self.length = length
    }

    package init(of history: [[UInt8]], start: Int, limit: Int?) {
        self.init(start: start, length: history.count)
        var bytes = 0
        for item in history[self.start...].prefix(min(limit ?? .max, Self.itemLimit)) where bytes < Self.byteLimit {
            items.append(item)
            bytes += item.count
        }
    }

    package static func read(
        _ found: FoundConversation, start: Int, limit: Int?, with reader: ConversationReader
    ) async throws(Problem) -> HistoryPage {
        let length = Int(clamping: found.record.historyLength)
        var page = HistoryPage(start: start, length: length)
        var bytes = 0
        while bytes < byteLimit {
            let numbers = found.record.itemNumbers(from: UInt64(page.start + page.items.count))
                .prefix(min(limit ?? itemLimit, itemLimit) - page.items.count)
            guard !numbers.isEmpty else { break }
            for payload in try await reader.items(numbers, bytes: byteLimit - bytes, of: found) where bytes < byteLimit
            {
                let item = try await found.state.bytes(of: payload)
                page.items.append(item)
                bytes += item.count
            }
        }
        return page
    }

    package var answer: Answer {
        .json { json in
            json.name("items")
            json.array(of: items) { $0.raw($1) }
            json.field("start", start)
            json.field("length", length)
        }
    }
}
