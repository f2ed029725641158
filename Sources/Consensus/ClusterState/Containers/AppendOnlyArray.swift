import Synchronization

/// An array whose copies share one buffer even after an append. `Array` would copy all elements for the first append
/// after each publication of the state.
///
/// A copy reads only its own prefix of the buffer. The first copy that appends claims the space after that prefix, and
/// any other moves to a new buffer.
struct AppendOnlyArray<Element: Sendable>: RandomAccessCollection, Sendable {
    /// Unchecked: an element is written once, by the copy that has claimed its place, before anyone can read it.
    private final class Buffer: @unchecked Sendable {
        let start: UnsafeMutablePointer<Element>
        let capacity: Int
        let claimed = Atomic(0)

        init(capacity: Int) {
            start = .allocate(capacity: capacity)
            self.capacity = capacity
        }

        deinit {
            start.deinitialize(count: claimed.load(ordering: .relaxed)).deallocate()
        }

        func claim(_ count: Int, after prefix: Int) -> Bool {
            guard prefix + count <= capacity else { return false }
            return claimed.compareExchange(expected: prefix, desired: prefix + count, ordering: .relaxed).exchanged
        }
    }

    private let firstCapacity: Int
    private var buffer = Buffer(capacity: 0)
    private(set) var endIndex: Int = 0

    /// - Parameter firstCapacity: what the first append allocates.
    init(firstCapacity: Int) { self.firstCapacity = firstCapacity }

    var startIndex: Int { 0 }

    subscript(position: Int) -> Element {
        precondition(position >= 0 && position < endIndex, "the index is in range")
        return withExtendedLifetime(buffer) { $0.start[position] }
    }

    func withUnsafeBufferPointer<Result>(_ body: (UnsafeBufferPointer<Element>) -> Result) -> Result {
        withExtendedLifetime(buffer) { body(UnsafeBufferPointer(start: $0.start, count: endIndex)) }
    }

    mutating func append(_ element: Element) { extend(by: 1).initialize(to: element) }

    mutating func append(contentsOf elements: ArraySlice<Element>) {
        elements.withUnsafeBufferPointer { source in
            guard let start = source.baseAddress else { return }
            extend(by: source.count).initialize(from: start, count: source.count)
        }
    }

    /// Returns the place of the new elements, which the caller must initialize.
    private mutating func extend(by count: Int) -> UnsafeMutablePointer<Element> {
        if !buffer.claim(count, after: endIndex) {
            let own = Buffer(capacity: Swift.max(firstCapacity, 2 * endIndex, endIndex + count))
            withExtendedLifetime(buffer) { [endIndex] in own.start.initialize(from: $0.start, count: endIndex) }
            own.claimed.store(endIndex + count, ordering: .relaxed)
            buffer = own
        }
        defer { endIndex += count }
        return buffer.start + endIndex
    }
}
