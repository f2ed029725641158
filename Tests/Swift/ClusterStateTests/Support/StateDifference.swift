import FoundationEssentials
import Raft
import SwiftProtobuf

@testable import ClusterState

/// Compares two states that have continued from the same one, apart from the revisions of the entries since then.
struct StateDifference {
    private let origin: ClusterState
    /// The forms in which those entries appear in rows: indices, revisions, places in a queue and provisional incarnations.
    private let revisions: [Range<UInt64>]

    init(since origin: ClusterState, entries: Int) {
        self.origin = origin
        let first = origin.index.next.rawValue
        let end = first + UInt64(entries)
        let generation = origin.revision.rawValue - origin.index.rawValue
        revisions = [
            first..<end, (generation + first)..<(generation + end), (first << 8)..<(end << 8),
            (first << 16)..<(end << 16),
        ]
    }

    func withoutRevisions(_ text: String) -> String {
        var result: [UInt8] = []
        var digits: [UInt8] = []
        for byte in Array(text.utf8) + [UInt8(ascii: " ")] {
            if (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) {
                digits.append(byte)
                continue
            }
            if digits.count > 5, let number = UInt64(String(decoding: digits, as: UTF8.self)),
                revisions.contains(where: { $0.contains(number) })
            {
                digits = Array("REVISION".utf8)
            }
            result += digits + [byte]
            digits = []
        }
        return String(decoding: result.dropLast(), as: UTF8.self)
    }

    /// The rows that only one of the states has.
    func rows(_ one: ClusterState, _ other: ClusterState) -> [String] {
        var found: [String] = []
        for (before, (left, right)) in zip(Self.tables(of: origin), zip(Self.tables(of: one), Self.tables(of: other)))
        where left.version != before.version || right.version != before.version {
            let leftRows = left.comparableRows
            let rightRows = right.comparableRows
            let shared = Set(leftRows.map(\.identity)).intersection(rightRows.map(\.identity))
            func texts(_ rows: [ComparableRow]) -> [String] {
                rows.filter { !shared.contains($0.identity) }.map { withoutRevisions("\(left.id) \($0.text())") }
            }
            found += Self.difference(texts(leftRows), texts(rightRows))
        }
        return found + Self.difference(Self.turnOwners(in: one), Self.turnOwners(in: other))
    }

    private static func difference(_ left: [String], _ right: [String]) -> [String] {
        right.sorted().difference(from: left.sorted()).map { change in
            switch change {
            case .remove(_, let row, _): "- \(row)"
            case .insert(_, let row, _): "+ \(row)"
            }
        }
    }

    /// Without their incarnations, the keys of turns no longer name their conversations.
    private static func turnOwners(in state: ClusterState) -> [String] {
        state.taskKeys.compactMap { key in
            state.turn(of: key).map { "turn \(key.id) of \($0.conversation.name.key) is \($0.turn.taskID)" }
        }
    }

    private static func tables(of state: ClusterState) -> [any ComparableTable] {
        Mirror(reflecting: state.tables.wrappedValue).children.map { child in
            guard let table = child.value as? any ComparableTable else { fatalError("\(child) is no table") }
            return table
        }
    }
}

private struct ComparableRow {
    let identity: Data
    let text: () -> String
}

private protocol ComparableTable {
    var id: TableID { get }
    /// It changes with every write.
    var version: String { get }
    var comparableRows: [ComparableRow] { get }
}

extension Table: ComparableTable {
    fileprivate var version: String { "\(changeCount)" }

    fileprivate var comparableRows: [ComparableRow] {
        var encoder = RowEncoder()
        return rows.map { key, row in
            var bytes: [UInt8] = []
            key.append(to: &bytes)
            return ComparableRow(identity: Data(bytes + row.encoded(with: &encoder))) { [bytes] in
                // The key of a queued event is its offset, and its body is encoded.
                if var document = row.record as? DocumentRecord, !document.taskEvent.isEmpty {
                    let event: EventRecord = CanonicalDecoder.stored(ArraySlice(document.taskEvent))
                    document.taskEvent = Data()
                    return document.textFormatString() + event.textFormatString()
                }
                let isNumeric = key is NumberKey || key is ConversationRowKey
                return "\(isNumeric ? "\(key)" : "\(bytes)") \(row.record.textFormatString())"
            }
        }
    }
}

extension RingTable: ComparableTable {
    fileprivate var version: String { "\(count) \(String(describing: lastKey))" }

    /// Their order is compared instead of their keys.
    fileprivate var comparableRows: [ComparableRow] {
        enumerated().map { place, row in
            ComparableRow(identity: Data("\(place) ".utf8) + row.value.bytes) {
                "\(place) \(row.value.record.textFormatString())"
            }
        }
    }
}
