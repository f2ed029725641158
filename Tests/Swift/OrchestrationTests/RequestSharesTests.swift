import Orchestration
import Testing

@Suite("Shares of a node's requests", .timeLimit(.minutes(5)))
struct RequestSharesTests {
    @Test("one owner reaches the limit, and each further one gets half of the remaining reserve")
    func count() {
        var count = SharedCount()
        var totals: [Int] = []
        for owner in ["ann", "bob", "cat"] {
            while count.take(10, for: owner, limit: 160, reserve: 40) {}
            totals.append(count.total)
        }
        count.release(160, of: "ann")
        while count.take(10, for: "bob", limit: 160, reserve: 40) {}
        #expect(totals == [160, 180, 190] && count.total == 160)
    }

    @Test("every large value counts, and one request at a time exceeds the pool")
    func furtherValues() async {
        let size: Int = 2 * RequestMemory.smallBytes
        let pool = FairSemaphore(capacity: 3 * size, waitingLimit: 4)
        let overdraft = FairSemaphore(capacity: 1, waitingLimit: 4)
        let first = RequestMemory(in: pool, overdraft: overdraft, for: "ann")
        let second = RequestMemory(in: pool, overdraft: overdraft, for: "ann")
        var results: [Bool] = []
        for request in [first, second, first, first, first, second] { results.append(await request.reserve(size)) }
        #expect(results == [true, true, true, true, true, false])
        #expect(pool.usage.held == 5 * size)
        first.end()
        #expect(await second.reserve(size))
        second.end()
        #expect(pool.usage.held == 0 && overdraft.usage.held == 0)
    }

    @Test("each part of a streamed response counts until it is written")
    func parts() async {
        let size: Int = 2 * RequestMemory.smallBytes
        let pool = FairSemaphore(capacity: size, waitingLimit: 4)
        let request = RequestMemory(in: pool, overdraft: FairSemaphore(capacity: 1, waitingLimit: 4), for: "ann")
        for _ in 0..<2 {
            await RequestMemory.withPart(of: request) {
                _ = await RequestMemory.current?.reserve(size)
                #expect(pool.usage.held == size)
            }
            #expect(pool.usage.held == 0)
        }
    }
}
