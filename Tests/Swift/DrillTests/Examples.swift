import Synchronization

@testable import amas_drill

/// A drill from these lines, which begin at line 2 of its file.
func drill(_ lines: String = "method: [{fault: kill, targets: leader}]") throws -> Drill {
    try Fields.read("hypothesis: It holds.\n" + lines, named: "test.yaml") { try Drill($0, file: "test.yaml") }
}

/// A request about the task `t<key>`, unless another is named.
func operation(
    _ kind: Operation.Kind, key: Int = 1, _ times: ClosedRange<Double>, status: Int? = 200, saw: String? = nil,
    task: String? = nil, index: UInt64? = nil
) -> Operation {
    Operation(
        kind: kind, key: key, due: times.lowerBound, sent: times.lowerBound, ended: times.upperBound, status: status,
        failure: status == 200 ? nil : status.map { "\($0)" } ?? "timeout", task: task ?? "t\(key)", taskStatus: saw,
        index: index)
}

/// Collects values from any thread.
final class Recorder<Value: Sendable>: Sendable {
    private let state = Mutex<[Value]>([])

    var values: [Value] { state.withLock { $0 } }

    func append(_ value: Value) { state.withLock { $0.append(value) } }
}
