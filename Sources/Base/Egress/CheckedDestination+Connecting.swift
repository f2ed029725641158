import Glibc

extension CheckedDestination {
    /// A TCP connection to the first address that answers. Blocks: for threads that may.
    /// - Returns: a descriptor in blocking mode, which the caller closes.
    /// - Throws: `connect` with the operating system's words for the last address, `timeout(.connect)`.
    public func connect(within limit: Duration) throws(EgressError) -> Int32 {
        let end = ContinuousClock.now + limit
        var last = EgressError.connect("no address")
        for address in addresses {
            do throws(EgressError) {
                return try address.connect(port: port, until: end)
            } catch {
                last = error
            }
        }
        throw last
    }
}

extension IPAddress {
    fileprivate func connect(port: UInt16, until end: ContinuousClock.Instant) throws(EgressError) -> Int32 {
        let family = if case .v4 = self { AF_INET } else { AF_INET6 }
        let type = Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue) | Int32(SOCK_NONBLOCK.rawValue)
        let descriptor = socket(family, type, 0)
        guard descriptor >= 0 else { throw .connect(String(cString: strerror(errno))) }
        do throws(EgressError) {
            if withSocketAddress(port: port, { Glibc.connect(descriptor, $0, $1) }) != 0 {
                guard errno == EINPROGRESS else { throw .connect(String(cString: strerror(errno))) }
                try Self.awaitConnection(descriptor, until: end)
            }
            _ = fcntl(descriptor, F_SETFL, fcntl(descriptor, F_GETFL) & ~O_NONBLOCK)
            return descriptor
        } catch {
            close(descriptor)
            throw error
        }
    }

    private static func awaitConnection(
        _ descriptor: Int32, until end: ContinuousClock.Instant
    ) throws(EgressError) {
        while true {
            let left = (end - ContinuousClock.now) / .milliseconds(1)
            guard left > 0 else { throw .timeout(.connect) }
            var waiting = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
            let ready = poll(&waiting, 1, Int32(clamping: Int64(left) + 1))
            if ready == 0 || (ready < 0 && errno == EINTR) { continue }
            var failure: Int32 = 0
            var size = socklen_t(MemoryLayout<Int32>.size)
            getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &failure, &size)
            guard ready > 0, failure == 0 else { throw .connect(String(cString: strerror(failure))) }
            return
        }
    }

    private func withSocketAddress<Value>(port: UInt16, _ body: (UnsafePointer<sockaddr>, socklen_t) -> Value) -> Value
    {
        func passed<Address>(_ address: Address) -> Value {
            withUnsafePointer(to: address) { pointer in
                pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                    body($0, socklen_t(MemoryLayout<Address>.size))
                }
            }
        }
        switch self {
        case .v4(let value):
            var address = sockaddr_in()
            address.sin_family = sa_family_t(AF_INET)
            address.sin_port = port.bigEndian
            address.sin_addr.s_addr = value.bigEndian
            return passed(address)
        case .v6(let high, let low):
            var address = sockaddr_in6()
            address.sin6_family = sa_family_t(AF_INET6)
            address.sin6_port = port.bigEndian
            withUnsafeMutableBytes(of: &address.sin6_addr) { bytes in
                bytes.storeBytes(of: high.bigEndian, as: UInt64.self)
                bytes.storeBytes(of: low.bigEndian, toByteOffset: 8, as: UInt64.self)
            }
            return passed(address)
        }
    }
}
