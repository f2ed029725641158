import LoopbackServer
import Testing
import Threads

@Suite("Threads for what blocks")
struct BlockingThreadsTests {
    @Test("two jobs run at once, three wait, and the rest is refused")
    func bounds() async {
        let threads = BlockingThreads(name: "test", threads: 2, waiting: 3)
        let (gate, journal) = (Gate(), Journal<String>())
        @Sendable func compute() async {
            let result = await threads.run {
                journal.add("runs")
                gate.wait()
                return "done"
            }
            journal.add(result ?? "refused")
        }
        let first = (0..<2).map { _ in Task { await compute() } }
        #expect(await eventually { journal.events == ["runs", "runs"] })
        let others = (0..<10).map { _ in Task { await compute() } }
        #expect(await eventually { journal.events.count { $0 == "refused" } == 7 })
        gate.open()
        for task in first + others { await task.value }
        #expect(journal.events.count { $0 == "done" } == 5)
    }
}
