import Glibc

/// Controls jemalloc, which plain `swift build` links only in a release build.
enum Allocator {
    private typealias Control =
        @convention(c) (
            UnsafePointer<CChar>, UnsafeMutableRawPointer?, UnsafeMutablePointer<Int>?, UnsafeRawPointer?, Int
        )
        -> Int32

    /// Without its background threads, jemalloc returns the free pages of an arena only while that arena is in use.
    /// They are not in `malloc_conf`, because commands and tool processes do not need them.
    static func purgeInBackground() {
        guard let symbol = dlsym(nil, "mallctl") else { return }
        let control = unsafeBitCast(symbol, to: Control.self)
        _ = withUnsafeBytes(of: true) { control("background_thread", nil, nil, $0.baseAddress, $0.count) }
    }
}
