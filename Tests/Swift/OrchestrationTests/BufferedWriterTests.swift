import Logging
import Storage
import Synchronization
import Telemetry
import Testing

@testable import Orchestration
@testable import Providers

@Suite("The buffered writer", .timeLimit(.minutes(2)))
struct BufferedWriterTests {
    private let dropped = MetricsRegistry().counter("amas_test_dropped_total", help: "Dropped rows.")

    private func writer(capacity: Int, batchInterval: Duration) -> BufferedWriter<UsageBuffer> {
        BufferedWriter(
            UsageBuffer(capacity: capacity),
            settings: .init(
                rows: "rows", destination: "the table", batchInterval: batchInterval, retryInterval: .milliseconds(1)),
            dropped: dropped, logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    private func add(_ models: [String], to writer: BufferedWriter<UsageBuffer>) {
        for model in models {
            let record = UsageRecord(
                account: SpendingAccount(principal: "tester"), provider: ProviderID("p"), model: model,
                status: "completed", usage: nil, cost: .zero, latency: .zero)
            writer.add { $0.add(record) }
        }
    }

    @Test("a failed batch is repeated unchanged, and rows beyond the capacity are counted as dropped")
    func outage() async throws {
        let writer = writer(capacity: 4, batchInterval: .zero)
        let writes = Mutex<[[String]]>([])
        add(["a", "b"], to: writer)
        let running = Task {
            await writer.run { items throws(StorageError) in
                let number = writes.withLock { writes in
                    writes.append(items.map(\.record.model))
                    return writes.count
                }
                guard number == 1 else { return }
                add(["c", "d", "e"], to: writer)
                throw .unavailable(reason: "down")
            }
        }
        while writer.read(\.count) > 0 { try await Task.sleep(for: .milliseconds(1)) }
        running.cancel()
        await running.value
        #expect(writes.withLock { $0 } == [["a", "b"], ["a", "b"], ["c", "d"]])
        #expect(dropped.total == 1)
    }

    @Test("what is buffered when the node stops is written")
    func stop() async {
        let writer = writer(capacity: 10, batchInterval: .seconds(3_600))
        let written = Mutex<[String]>([])
        add(["a", "b"], to: writer)
        let running = Task { await writer.run { items in written.withLock { $0 += items.map(\.record.model) } } }
        running.cancel()
        await running.value
        #expect(written.withLock { $0 } == ["a", "b"])
    }
}
