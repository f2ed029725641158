import CTun
import Glibc
import Synchronization
import Threads

/// Stands in for netem, which not every kernel has: packets that are routed into a TUN device come out of it again as a
/// `PacketQueue` decides.
final class LinkEmulator: Sendable {
    /// The MTU of a new TUN device.
    private static let packetBytes = 1_500
    private let isStopped = Atomic(false)
    private let received = Atomic(0)

    /// - Throws: `DrillError.failed` if the device cannot be made.
    init(device name: String, queue: PacketQueue) throws {
        let device = amas_tun_open(name)
        guard device >= 0 else { throw DrillError.failed("no TUN device: \(String(cString: strerror(errno)))") }
        guard DedicatedThread.start(name, { self.forward(device, queue) }) else {
            close(device)
            throw DrillError.failed("cannot create a thread")
        }
    }

    /// How many it was given so far.
    var packets: Int { received.load(ordering: .relaxed) }

    /// The device goes once the packets under way have arrived.
    /// - Returns: `packets`.
    func stop() -> Int {
        isStopped.store(true, ordering: .relaxed)
        return packets
    }

    private func forward(_ device: Int32, _ queue: PacketQueue) {
        defer { close(device) }
        var queue = queue
        var buffer = [UInt8](repeating: 0, count: Self.packetBytes)
        while !isStopped.load(ordering: .relaxed) || queue.nextDue != nil {
            let pause = queue.nextDue.map { max(.zero, $0 - .now) } ?? Limits.poll
            var readable = pollfd(fd: device, events: Int16(POLLIN), revents: 0)
            poll(&readable, 1, Int32((pause / .milliseconds(1)).rounded(.up)))
            let count = read(device, &buffer, Self.packetBytes)
            // IPv4 only: the kernel greets every new device in IPv6.
            if count > 0, buffer[0] >> 4 == 4 {
                received.add(1, ordering: .relaxed)
                queue.add(Array(buffer[..<count]), at: .now)
            }
            // One that the kernel does not take is lost, as on any network.
            for packet in queue.takeDue(at: .now) { write(device, packet, packet.count) }
        }
    }
}
