import Glibc
import Synchronization

/// Ports of 127.0.0.1 for servers that are told theirs before they listen, or come back on the same one.
///
/// They lie below those that the kernel hands out: between the choice and the listening, and while a server is down, no
/// connection or other listener of the machine is given one of them by chance.
public enum TestPort {
    private static let range = 20_000..<32_000
    private static let blockSize = 100
    private static let unused = Mutex(0..<0)

    /// A port on which nothing listens now, and which no running test process has been given before.
    public static func next() throws -> Int {
        try unused.withLock { unused in
            if unused.isEmpty { unused = try reserveBlock() }
            return unused.removeFirst()
        }
    }

    /// Reserves 100 free ports until this process exits. The Python harness reserves its ports in the same way.
    public static func reserveBlock() throws -> Range<Int> {
        for first in stride(from: range.lowerBound, to: range.upperBound, by: blockSize).shuffled() {
            let block = first..<first + blockSize
            let reservation = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
            if claim("amas-test-ports-\(first)", for: reservation), block.allSatisfy(isFree) { return block }
            close(reservation)
        }
        throw LoopbackError(code: EADDRINUSE)
    }

    /// Binds an abstract socket name, which has one owner per network namespace and leaves no file behind.
    private static func claim(_ name: String, for descriptor: Int32) -> Bool {
        let path = [0] + Array(name.utf8)
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path) }
        return withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(descriptor, $0, socklen_t(MemoryLayout<sa_family_t>.size + path.count)) == 0
            }
        }
    }

    /// Whether a server takes connections there; it sees one that says nothing.
    public static func isListening(_ port: Int) -> Bool { attempt(connect, port) }

    private static func isFree(_ port: Int) -> Bool { attempt(bind, port) }

    private static func attempt(
        _ call: (Int32, UnsafePointer<sockaddr>, socklen_t) -> Int32, _ port: Int
    ) -> Bool {
        let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        defer { close(descriptor) }
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
        address.sin_port = UInt16(port).bigEndian
        return withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                call(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size)) == 0
            }
        }
    }
}
