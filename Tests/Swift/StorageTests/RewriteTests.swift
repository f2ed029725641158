import ClusterState
import Postgres
import Telemetry
import TestSupport
import Testing

@testable import Storage

@Suite("Writing again what PostgreSQL has lost")
struct RewriteTests {
    private func time(_ microseconds: Int64) -> WallTime { WallTime(microsecondsSince1970: microseconds) }

    @Test("a history keeps exact numbers in bounded space, and precise times for recent items")
    func history() throws {
        var history = WriteHistory()
        for number in Int64(0)..<5_000 where number != 70 {
            history.add(WriteSpan(numbers: number..<number + 1, period: time(number)...time(number)))
        }
        #expect(history.spans.count == WriteHistory.spanLimit)
        let expected: [Range<Int64>] = [0..<70, 71..<5_000]
        #expect(RangeSet(history.spans.map(\.numbers)) == RangeSet(expected))
        let oldest = try #require(history.spans(outside: RangeSet(0..<4_900)).first)
        #expect(oldest.numbers.lowerBound == 4_900)
        #expect(oldest.period.contains(time(4_900)) && oldest.period.lowerBound >= time(4_800))
    }

    @Test("the largest kind gives way at the limit, and copies expire")
    func limit() {
        var retained = RetainedWrites(limitBytes: 35_000)
        let start = ContinuousClock.now
        let chunk = PostgresStatement("", [.bytea([UInt8](repeating: 0, count: 10_000))])
        retained.add(RetainedWrites.Copy(of: DirectWrite(.modelCalls, []), numbers: 0..<1, at: start))
        for number in Int64(0)..<10 {
            let write = DirectWrite(.uploadParts, [chunk])
            retained.add(RetainedWrites.Copy(of: write, numbers: number..<number + 1, at: start + .seconds(number)))
        }
        func kept(_ kind: WriteKind) -> [Int64] {
            retained.copies(of: kind, numbered: RangeSet(0..<10)).map(\.numbers.lowerBound)
        }
        #expect(kept(.modelCalls) == [0])
        #expect(kept(.uploadParts) == [7, 8, 9])
        retained.remove(.uploadParts, writtenBefore: start + .seconds(9))
        #expect(kept(.uploadParts) == [9])
    }

    @Test("a file is unavailable until it is given up, and a late rewrite removes the mark")
    func lateRewrite() async throws {
        try await Database.with { database in
            let log = try LoggedState(machineVersion: ClusterState.rewritesSince)
            let state = log.state
            let writer = DirectWriter(pool: database.pool, limitBytes: 1 << 20, tenant: "default", state: { state })
            let files = FileStore(PostgresFiles(pool: database.pool, writer: writer) { ClusterIdentity(state) })
            var pieces: [[UInt8]] = [[1, 2, 3]]
            let file = try await files.write(.result, name: "task", tenant: "default", owner: "alice") {
                pieces.popLast()
            }
            _ = try await database.pool.query("TRUNCATE files, write_receipts CASCADE")
            await #expect(throws: FileStoreError.self) { try await files.file(file.id, .result, tenant: "default") }

            let missing = try #require(try await writer.missing([.valueParts]).first)
            #expect(try await writer.markLost(missing) == 3)
            #expect(try await writer.markLost(missing) == 0)
            #expect(try await files.file(file.id, .result, tenant: "default") == nil)

            #expect(try await writer.repair().map(\.rewritten) == [3])
            #expect(try await writer.repair().map(\.rewritten) == [0])
            #expect(try await files.content(of: file) == [1, 2, 3])
            #expect(try await writer.isComplete(.valueParts, from: nil, until: nil))
        }
    }
}
