import AgentRuntime
import ClusterState
import FoundationEssentials
import JSON
import SwiftProtobuf
import Synchronization

/// Writes the model's text of a step that this node runs to the task's stream. Text that extends what readers have is
/// appended; any other text replaces it.
final class StepStream: Sendable {
    private static let part = "model"
    private static let interval = Duration.milliseconds(80)
    private static let itemBytes = 32 << 10

    private struct State {
        var latest: ModelText?
        var writer: Task<Void, Never>?
        var isFinished = false
    }

    /// What readers have.
    private struct Published {
        var version: UInt32 = 0
        var count: UInt64 = 0
        /// Nil if it is the text of an earlier attempt.
        var text: [UInt8]? = []
    }

    private let run: TaskRun
    private let ordinal: UInt32
    private let state = Mutex(State())
    private let published = Mutex(Published())

    init(run: TaskRun, ordinal: UInt32) {
        self.run = run
        self.ordinal = ordinal
        guard let earlier = run.cluster.state.streamPart(Self.part, ofStep: ordinal, of: run.key) else { return }
        published.withLock { $0 = Published(version: earlier.version, text: nil) }
        show(.accepted(""))
    }

    /// Does not block.
    func show(_ text: ModelText) {
        state.withLock { state in
            guard !state.isFinished else { return }
            state.latest = text
            if state.writer == nil { state.writer = Task { await self.writeLatest() } }
        }
    }

    /// Returns when the last text is committed.
    func finish() async {
        let writer = state.withLock { state in
            state.isFinished = true
            return state.writer
        }
        guard let writer else { return }
        await withTaskCancellationHandler {
            await writer.value
        } onCancel: {
            writer.cancel()
        }
    }

    private func writeLatest() async {
        while let text = takeLatest(), !Task.isCancelled {
            switch text {
            case .accepted: await publish(run.runner.redact(text.visible))
            case .draft:
                await publish(run.runner.redactDraft?(text.visible) ?? "")
                await pause()
            }
        }
    }

    /// Waits between two drafts, in short steps so that the end of the step is not delayed.
    private func pause() async {
        let steps = 8
        for _ in 0..<steps where !state.withLock({ $0.isFinished }) {
            try? await Task.sleep(for: Self.interval / steps)
        }
    }

    private func takeLatest() -> ModelText? {
        state.withLock { state in
            if state.latest == nil { state.writer = nil }
            return state.latest.take()
        }
    }

    private func publish(_ text: String) async {
        let bytes = Array(text.utf8)
        while let write = nextWrite(towards: bytes) {
            guard case .committed = await run.commit(.streamsWritten(.with { $0.writes = [write] })) else { return }
        }
    }

    /// Nil once readers have this text.
    private func nextWrite(towards text: [UInt8]) -> StreamWrite? {
        published.withLock { published in
            guard published.text != text else { return nil }
            if published.text.map({ text.starts(with: $0) }) != true {
                published = Published(version: published.version &+ 1)
            }
            var write = StreamWrite()
            write.holder.taskID = run.key.id
            write.holder.step = ordinal
            write.holder.epoch = run.epoch.rawValue
            write.part = Self.part
            write.version = published.version
            write.index = published.count
            let start = published.text?.count ?? 0
            var end = min(start + Self.itemBytes, text.count)
            while end < text.count, UTF8.isContinuation(text[end]) { end -= 1 }
            guard end > start else { return write }
            let item = JSONWriter.document { $0.string(String(decoding: text[start..<end], as: UTF8.self)) }
            write.values = Data(item + [UInt8(ascii: "\n")])
            published.text = Array(text[..<end])
            published.count += 1
            return write
        }
    }
}
