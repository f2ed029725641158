/// What clients of real nodes asked for and were told, judged by the model and the checker of the simulated world.
///
/// A key is a task: made by whoever asks first under its Idempotency-Key, and perhaps cancelled. A write without an answer may
/// have taken effect, or may do so later; a read without an answer says nothing.
public struct TaskHistory: Sendable {
    public struct Request: Sendable {
        public enum Kind: Sendable { case create, cancel, read }

        public var key: Int
        public var kind: Kind
        /// In any unit, by one clock for all requests.
        public var calledAt: UInt64
        /// `.max` if the outcome is not known.
        public var returnedAt: UInt64
        /// What a read saw; nil of a task that is not there.
        public var status: String?
        /// The log index with which the answer came.
        public var index: UInt64?

        public init(
            key: Int, kind: Kind, calledAt: UInt64, returnedAt: UInt64 = .max, status: String? = nil,
            index: UInt64? = nil
        ) {
            self.key = key
            self.kind = kind
            self.calledAt = calledAt
            self.returnedAt = returnedAt
            self.status = status
            self.index = index
        }
    }

    private let requests: [Request]

    public init(_ requests: [Request]) { self.requests = requests }

    /// The keys whose requests are not linearizable, or for which the search was given up; ascending.
    public func keysWithoutOrder() -> [Int] {
        Dictionary(grouping: requests, by: \.key).filter { _, requests in
            let events = requests.compactMap(Self.event)
            return Linearizability.check(events, from: TaskModel.State(), step: TaskModel.step) != .linearizable
        }.keys.sorted()
    }

    /// Across all keys: the strong reads that are from before what anybody had been told when they began.
    public func staleReads() -> [Request] {
        var told = requests.filter { $0.index != nil }.sorted { $0.returnedAt < $1.returnedAt }[...]
        var floor: UInt64 = 0
        return told.filter { $0.kind == .read }.sorted { $0.calledAt < $1.calledAt }.filter { read in
            while let earlier = told.first, earlier.returnedAt < read.calledAt {
                floor = max(floor, told.removeFirst().index ?? 0)
            }
            return (read.index ?? 0) < floor
        }
    }

    private static func event(_ request: Request) -> Linearizability.Event<Operation.Kind, Operation.Result>? {
        let isKnown = request.returnedAt != .max
        let (kind, result): (Operation.Kind, Operation.Result) =
            switch request.kind {
            case .create: (.create, isKnown ? .done : .unknown)
            case .cancel: (.cancel, isKnown ? .done : .unknown)
            case .read:
                (.read, .value(.init(exists: request.status != nil, isCancelled: request.status == "cancelled")))
            }
        if request.kind == .read, !isKnown { return nil }
        return .init(
            input: kind, output: result, calledAt: request.calledAt, returnedAt: request.returnedAt,
            hint: request.index ?? .max)
    }
}
