import AnalysisKit

/// Samples of a program's call stacks, added up by function.
struct StackProfile {
    /// A line of a profile.
    struct Place {
        var file: Int
        var line: Int
        var samples: Int
    }

    struct Function {
        /// Samples in the function itself.
        var own = 0
        /// Those in what it calls included; a function that calls itself counts once.
        var total = 0
        /// The stack that most of `own` comes from.
        var heaviest: Place
    }

    private(set) var samples = 0
    private(set) var functions: [String: Function] = [:]
    /// The same for what languages and systems do between the steps of a program.
    private(set) var overheads: [String: Function] = [:]

    /// No profile has more: sums of foreign numbers stay in range.
    private static let mostSamples = 1 << 40

    /// `main;serve;parse 42`, from the outermost function to the one that ran.
    static func split(_ line: ArraySlice<UInt8>) -> (frames: ArraySlice<UInt8>, samples: Int)? {
        // An access log may end with a number, too, and have semicolons in the names of browsers.
        guard let space = line.lastIndex(of: Ascii.space), space > line.startIndex, !line.contains(Ascii.quote) else {
            return nil
        }
        let digits = line[(space + 1)...].prefix { !Ascii.isSpace($0) }
        guard (1...12).contains(digits.count), digits.allSatisfy(Ascii.isDigit) else { return nil }
        return (line[..<space], digits.reduce(0) { $0 * 10 + Int($1 - 48) })
    }

    mutating func add(_ line: ArraySlice<UInt8>, file: Int, line number: Int) {
        guard let (frames, count) = Self.split(line), count > 0, samples <= Self.mostSamples else { return }
        let names = frames.split(separator: 59).map { String(decoding: $0, as: UTF8.self) }
        guard let last = names.last else { return }
        let place = Place(file: file, line: number, samples: count)
        samples += count
        for name in Set(names) { functions[name, default: Function(heaviest: place)].total += count }
        functions[last]?.take(place)
        guard let overhead = names.lazy.compactMap(Self.overhead).first else { return }
        overheads[overhead, default: Function(heaviest: place)].take(place)
    }

    /// A thread that waits for work is no busy one.
    static func isWaiting(_ function: String) -> Bool { waits.contains(plain(function)) }

    private static let waits: Set<String> = [
        "epoll_wait", "__epoll_wait", "epoll_pwait", "poll", "__poll", "ppoll", "select", "__select", "nanosleep",
        "clock_nanosleep", "pthread_cond_wait", "pthread_cond_timedwait", "__futex_abstimed_wait_common", "futex_wait",
        "do_idle", "cpuidle_enter", "kevent", "accept", "accept4", "recvfrom", "read", "__read",
    ]

    private static let kinds: [(name: String, functions: Set<String>)] = [
        (
            "allocating and freeing memory",
            [
                "malloc", "free", "calloc", "realloc", "_int_malloc", "_int_free", "__libc_malloc", "cfree",
                "operator new",
                "operator delete", "swift_allocObject", "swift_slowAlloc", "swift_deallocClassInstance",
                "runtime.mallocgc",
                "je_malloc", "mi_malloc",
            ]
        ),
        (
            "collecting garbage",
            ["runtime.gcBgMarkWorker", "runtime.gcDrain", "gc_collect_main", "gc_collect", "G1ParTask"]
        ),
        (
            "counting references",
            ["swift_retain", "swift_release", "objc_retain", "objc_release", "_swift_release_dealloc"]
        ),
        (
            "waiting for locks",
            [
                "pthread_mutex_lock", "__pthread_mutex_lock", "__lll_lock_wait", "native_queued_spin_lock_slowpath",
                "runtime.lock2", "runtime.semacquire1",
            ]
        ),
        ("copying memory", ["memcpy", "memmove", "__memmove_avx_unaligned_erms", "__memcpy_avx_unaligned_erms"]),
    ]

    private static func overhead(_ function: String) -> String? {
        let name = plain(function)
        return kinds.first { $0.functions.contains(name) }?.name
    }

    /// Without the marks that profilers add: `malloc@plt`, `do_idle_[k]`.
    private static func plain(_ function: String) -> String {
        var name = function[...]
        if name.hasSuffix("]"), let mark = name.lastIndex(of: "_") { name = name[..<mark] }
        if let version = name.firstIndex(of: "@") { name = name[..<version] }
        return String(name)
    }
}

extension StackProfile.Function {
    fileprivate mutating func take(_ place: StackProfile.Place) {
        own += place.samples
        if place.samples > heaviest.samples || own == place.samples { heaviest = place }
    }
}
