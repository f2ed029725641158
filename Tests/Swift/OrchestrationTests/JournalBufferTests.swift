import ClusterState
import JSON
import Storage
import Telemetry
import Testing

@testable import Orchestration

@Suite("The buffer of journal entries")
struct JournalBufferTests {
    private func line(_ number: Int) -> JournalEntry {
        let position = JournalEntry.Position(WallTime(microsecondsSince1970: Int64(number)), id: "log.\(number)")
        return JournalEntry(.log, at: position, until: nil, step: 0, JournalEntry.Summary())
    }

    @Test("a full buffer keeps the newest entries, and its gaps count all the others")
    func overflow() throws {
        let task = try #require(TaskKey(tenant: "default", id: "a"))
        var buffer = JournalBuffer(limitBytes: 10_000)
        var dropped = 0
        for number in 1...500 {
            dropped += buffer.add(line(number), to: task, owner: "ann")
            #expect(buffer.bytes <= 10_000)
        }
        let entries = buffer.entries(of: task)
        let counted = entries.compactMap { JSONValue.read($0.fields)?["count"]?.integerValue }.reduce(0, +)
        #expect(counted == dropped && dropped + entries.count { $0.kind == .log } == 500 && entries.contains(line(500)))
    }

    @Test("a full buffer drops only the entries of the user who has most")
    func shares() throws {
        let quiet = try #require(TaskKey(tenant: "default", id: "quiet"))
        let noisy = try #require(TaskKey(tenant: "default", id: "noisy"))
        var buffer = JournalBuffer(limitBytes: 10_000)
        _ = buffer.add(line(0), to: quiet, owner: "bob")
        let dropped: [Int] = (1...500).map { buffer.add(line($0), to: noisy, owner: "ann") }
        #expect(dropped.reduce(0, +) > 400 && buffer.entries(of: quiet) == [line(0)])
    }

    @Test("removing what was written leaves what was recorded meanwhile")
    func writing() throws {
        let task = try #require(TaskKey(tenant: "default", id: "a"))
        var buffer = JournalBuffer(limitBytes: 10_000)
        _ = buffer.add(line(1), to: task, owner: "ann")
        let written = buffer.oldest(bytes: 1_000)
        _ = buffer.add(line(2), to: task, owner: "ann")
        buffer.remove(written)
        #expect(buffer.entries(of: task) == [line(2)] && buffer.bytes == line(2).bytes)
    }
}
