import Glibc
import Logging
import Threads

/// What the log thread runs: take, render, write, until the queue is closed and empty.
final class LogWriter: Sendable {
    private let queue: LogQueue
    private let renderer: LogRenderer
    private let sink: LogSink
    private let clock: @Sendable () -> WallTime

    init(queue: LogQueue, renderer: LogRenderer, sink: LogSink, clock: @escaping @Sendable () -> WallTime) {
        self.queue = queue
        self.renderer = renderer
        self.sink = sink
        self.clock = clock
    }

    func run() {
        var chunk: [UInt8] = []
        while let batch = queue.take() {
            var unwritten = 0
            for record in batch.records {
                renderer.append(record, to: &chunk)
                unwritten += 1
                if chunk.count >= renderer.limits.logChunkBytes {
                    flush(&chunk, &unwritten)
                }
            }
            if batch.dropped > 0 { renderer.append(dropNote(batch.dropped), to: &chunk) }
            flush(&chunk, &unwritten)
            // Under load, the next lines then share one wake-up and one write.
            if batch.records.count < Self.largeBatch { usleep(Self.pauseMicroseconds) }
        }
    }

    private static let pauseMicroseconds: UInt32 = 10_000
    private static let largeBatch: Int = 256

    private func flush(_ chunk: inout [UInt8], _ records: inout Int) {
        if !chunk.isEmpty { sink.write(chunk) }
        chunk.removeAll(keepingCapacity: true)
        queue.markWritten(records)
        records = 0
    }

    /// A gap in the log says that it is one.
    private func dropNote(_ count: Int) -> LogRecord {
        LogRecord(
            time: clock(), level: .warning, logger: "amas.telemetry", message: "log events dropped",
            metadata: [["count": .stringConvertible(count)]])
    }

    /// Starts a thread that runs the writer and keeps it alive until it ends.
    static func start(_ writer: LogWriter) {
        let hasStarted = DedicatedThread.start("log") { writer.run() }
        precondition(hasStarted, "the system gives no thread to the log")
    }
}
