import Synchronization

/// What the tools of one run have asked for, each read once.
public final class RunCache<Request: Hashable & Sendable, Value: Sendable>: Sendable {
    private let values = Mutex<[Request: Value]>([:])

    public subscript(request: Request) -> Value? {
        get { values.withLock { $0[request] } }
        set { values.withLock { $0[request] = newValue } }
    }
}

/// One run's caches, each created on first use.
public final class RunCaches: Sendable {
    private let caches = Mutex<[ObjectIdentifier: any Sendable]>([:])

    /// The cache with these key and value types.
    public func cache<Request, Value>() -> RunCache<Request, Value> {
        caches.withLock { caches in
            let key = ObjectIdentifier(RunCache<Request, Value>.self)
            let cache = caches[key] as? RunCache<Request, Value> ?? RunCache()
            caches[key] = cache
            return cache
        }
    }
}
