import Glibc

/// Decides which elements end the sleep of a mailbox's owner. It is called under the mailbox's lock, and only while the
/// owner is inside `take` and no delegate runs, so it needs no lock of its own.
protocol WakeFilter<Element>: AnyObject {
    associatedtype Element

    func isUrgent(_ element: Element) -> Bool
}

/// The work of a mailbox's owner that another thread can do while the owner sleeps. That saves two context switches.
protocol MailboxDelegate<Element>: AnyObject {
    associatedtype Element

    func canDelegate(_ element: Element) -> Bool
    /// Has exclusive use of the owner's state, and must not block. Returns the owner's next deadline.
    func handleDelegated(_ elements: [Element]) -> MonotonicTime
    /// Called once the owner can run again. Waking other threads belongs here, because they may preempt the caller.
    func finishDelegated()
}

/// A queue into a thread that waits with a deadline. Many may post; one thread takes.
///
/// It is bounded by its sources: each of them has a window of its own (bytes of a link, outstanding proposals, writes).
final class Mailbox<Element: Sendable>: @unchecked Sendable {  // Every access to the variables below holds `mutex`.
    private let mutex = UnsafeMutablePointer<pthread_mutex_t>.allocate(capacity: 1)
    private let condition = UnsafeMutablePointer<pthread_cond_t>.allocate(capacity: 1)
    private var waiting: [Element] = []
    private var isClosed = false
    /// The owner sleeps, and somebody has to wake it.
    private var isOwnerAsleep = false
    private var filter: (any WakeFilter<Element>)?
    private var hasUrgentElement = false
    private var delegate: (any MailboxDelegate<Element>)?
    private var isDelegateRunning = false
    /// When `take` must return. A delegate can change it.
    private var deadline: MonotonicTime?
    /// When the owner's current sleep ends by itself.
    private var alarm: MonotonicTime?

    init() {
        pthread_mutex_init(mutex, nil)
        var attributes = pthread_condattr_t()
        pthread_condattr_init(&attributes)
        pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC)
        pthread_cond_init(condition, &attributes)
        pthread_condattr_destroy(&attributes)
    }

    deinit {
        pthread_cond_destroy(condition)
        pthread_mutex_destroy(mutex)
        condition.deallocate()
        mutex.deallocate()
    }

    /// Adds one element and wakes the owner. Returns whether it will be taken: after `close` it is dropped.
    @discardableResult
    func post(_ element: Element) -> Bool {
        let isTaken = postQuietly(element)
        wake()
        return isTaken
    }

    /// Adds one element that may wait until somebody calls `wake`: what came in one piece is taken in one piece.
    @discardableResult
    func postQuietly(_ element: Element) -> Bool {
        pthread_mutex_lock(mutex)
        defer { pthread_mutex_unlock(mutex) }
        guard !isClosed else { return false }
        if !isDelegateRunning, filter?.isUrgent(element) ?? true { hasUrgentElement = true }
        waiting.append(element)
        return true
    }

    /// Wakes the owner if it sleeps and there is something urgent for it.
    func wake() {
        pthread_mutex_lock(mutex)
        let isNeeded = isOwnerAsleep && hasUrgentElement
        // Once is enough: whoever posts before the owner has woken need not signal again.
        if isNeeded { isOwnerAsleep = false }
        pthread_mutex_unlock(mutex)
        if isNeeded { pthread_cond_signal(condition) }
    }

    /// Adds one element and calls `handleOrWake`.
    func postAndHandle(_ element: Element) {
        postQuietly(element)
        handleOrWake()
    }

    /// Like `wake`, but handles the elements on this thread if the owner's delegate allows it. The caller must hold no
    /// lock that the delegate may take.
    func handleOrWake() {
        guard let (delegate, elements) = beginDelegation() else { return wake() }
        endDelegation(until: delegate.handleDelegated(elements))
        delegate.finishDelegated()
    }

    private func beginDelegation() -> (any MailboxDelegate<Element>, [Element])? {
        pthread_mutex_lock(mutex)
        defer { pthread_mutex_unlock(mutex) }
        // An owner that misses its deadline may hang, and its delegate must not hide that.
        guard isOwnerAsleep, hasUrgentElement, !isClosed, let delegate, let deadline, MonotonicTime.now < deadline,
            waiting.allSatisfy(delegate.canDelegate)
        else { return nil }
        isDelegateRunning = true
        hasUrgentElement = false
        defer { waiting = [] }
        return (delegate, waiting)
    }

    private func endDelegation(until deadline: MonotonicTime) {
        pthread_mutex_lock(mutex)
        isDelegateRunning = false
        self.deadline = deadline
        hasUrgentElement = waiting.contains { filter?.isUrgent($0) ?? true }
        let isOwnerNeeded = hasUrgentElement || isClosed || alarm.map { deadline < $0 } ?? true
        if isOwnerNeeded { isOwnerAsleep = false }
        pthread_mutex_unlock(mutex)
        if isOwnerNeeded { pthread_cond_signal(condition) }
    }

    /// Everything that has been posted; waits until there is something, or until `deadline` on the monotonic clock.
    /// Nil once the mailbox is closed and empty.
    /// - Parameter filter: elements that it does not find urgent wait for an urgent one or the deadline.
    func take(
        until deadline: MonotonicTime?, filter: (any WakeFilter<Element>)? = nil,
        delegate: (any MailboxDelegate<Element>)? = nil
    ) -> [Element]? {
        pthread_mutex_lock(mutex)
        defer { pthread_mutex_unlock(mutex) }
        self.filter = filter
        self.delegate = delegate
        self.deadline = deadline
        defer {
            self.filter = nil
            self.delegate = nil
            isOwnerAsleep = false
            hasUrgentElement = false
        }
        while isDelegateRunning || waiting.isEmpty && !isClosed {
            guard sleep() else { break }
        }
        if waiting.isEmpty { return isClosed ? nil : [] }
        let taken = waiting
        waiting = []
        return taken
    }

    /// Returns false if the deadline has passed and no delegate runs.
    private func sleep() -> Bool {
        isOwnerAsleep = true
        alarm = isDelegateRunning ? nil : deadline
        guard let alarm else {
            pthread_cond_wait(condition, mutex)
            return true
        }
        var moment = timespec(
            tv_sec: Int(alarm.microseconds / 1_000_000), tv_nsec: Int(alarm.microseconds % 1_000_000) * 1000)
        let isLate = pthread_cond_timedwait(condition, mutex, &moment) == ETIMEDOUT
        return !isLate || isDelegateRunning || deadline != alarm
    }

    func close() {
        pthread_mutex_lock(mutex)
        isClosed = true
        pthread_mutex_unlock(mutex)
        pthread_cond_broadcast(condition)
    }
}
