@testable import ClusterState
import Raft
import SwiftProtobuf
import Testing

@Suite("Ring tables")
struct RingTableTests {
    @Test(
        "a ring table holds and hashes what a table does, and its copies do not change", arguments: [10, 700, 40_000])
    func againstTable(longestLine: Int) {
        var ring = RingTable<NumberKey, AuditRecord>(.audit)
        var table = Table<NumberKey, Row<AuditRecord>>(.audit)
        var (ringChanges, tableChanges) = (ChangeLog(), ChangeLog())
        ringChanges.begin(previous: .zero, index: .zero, now: .zero)
        tableChanges.begin(previous: .zero, index: .zero, now: .zero)
        var copies = [(ring, table)]
        for step in 1...1_500 {
            let mixed = (step &* 2_654_435_761) >> 7
            // It grows and runs empty in turns.
            if mixed % 10 < (step / 250 % 2 == 0 ? 8 : 0) {
                let record = AuditRecord.with {
                    $0.line = String(repeating: "\(step % 10)", count: mixed % longestLine)
                }
                let key = NumberKey(UInt64(2 * step))
                #expect(ring.append(record, at: key, &ringChanges) == table.put(record, at: key, &tableChanges))
            } else if let key = table.rows.first?.key {
                #expect(ring.removeFirst(&ringChanges) == table.remove(key, &tableChanges)?.byteCount)
            }
            #expect(ring.count == table.count)
            #expect(ring.firstKey == table.rows.first?.key && ring.lastKey == table.rows.last?.key)
            let probe = NumberKey(UInt64(max(0, 2 * step + 2 - mixed % 400)))
            #expect(ring.contains(probe) == table.rows.contains(probe))
            #expect(ring.from(probe).prefix(3).map(\.key) == table.rows.from(probe).prefix(3).map(\.key))
            if step % 125 == 124 { copies.append((ring, table)) }
        }
        #expect(ringChanges.hash() == tableChanges.hash())
        #expect(copies.contains { $0.0.count > 100 } && copies.dropFirst().contains { $0.0.isEmpty })
        for (ring, table) in copies { #expect(ring.map(\.value.record) == table.rows.map(\.value.record)) }
    }

    @Test("rows of a snapshot that are out of order or not records are refused")
    func restore() {
        var ring = RingTable<NumberKey, AuditRecord>(.audit)
        let results = [(5, []), (5, []), (4, []), (6, [0x0A, 1, 0xFF]), (6, [0x78, 1]), (6, [0x0A, 1, 0x41])].map {
            (number: UInt8, record: [UInt8]) in
            ring.restore(key: [0, 0, 0, 0, 0, 0, 0, number], record: record[...]) != nil
        }
        #expect(results == [true, false, false, false, false, true])
        #expect(ring.map(\.value.record.line) == ["", "A"])
    }
}
