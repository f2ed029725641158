import Testing

@testable import Providers

@Suite("One timer wakes all who wait", .timeLimit(.minutes(1)))
struct AlarmClockTests {
    private let alarms = AlarmClock()

    @Test("nobody is woken before the moment, and everybody after it")
    func moments() async {
        await withTaskGroup(of: Bool.self) { group in
            for milliseconds in 0..<200 {
                group.addTask { [alarms] in
                    let moment = ContinuousClock.now + .milliseconds(milliseconds % 40)
                    await withCheckedContinuation { task in _ = alarms.set(for: moment) { task.resume() } }
                    return .now >= moment
                }
            }
            for await isInTime in group { #expect(isInTime) }
        }
    }

    @Test("who is cancelled returns at once, before and while it waits", arguments: [true, false])
    func cancellation(isBefore: Bool) async {
        let task = Task { [alarms] in
            if isBefore { while !Task.isCancelled { await Task.yield() } }
            let calls = RunningCalls<Int>(on: nil)
            #expect(await calls.next(until: .now + .seconds(3_600), alarms) == nil)
        }
        if !isBefore { while alarms.sleeperCount == 0 { await Task.yield() } }
        task.cancel()
        await task.value
        #expect(alarms.sleeperCount == 0)
    }
}
