import Raft
import SwiftProtobuf
import Testing

@testable import ClusterState

@Suite("Canonical decoder")
struct CanonicalDecoderTests {
    /// Returns whether the decoder did without the library.
    private func expectLibrary<M: SwiftProtobuf.Message & Equatable>(_: M.Type, _ bytes: [UInt8]) throws -> Bool {
        let library = (try? M(serializedBytes: bytes)).flatMap { UnknownFields.exist(in: $0) ? nil : $0 }
        let (whole, outline): (M?, M?) = (
            CanonicalDecoder.read(bytes[...]), CanonicalDecoder.read(bytes[...], .outline)
        )
        #expect(try whole?.serializedBytes() as [UInt8]? == library?.serializedBytes(), "\(bytes)")
        #expect((outline == nil) == (library == nil), "\(bytes)")
        return CanonicalDecoder.readUsual(bytes[...]) as M? != nil
    }

    @Test("commands, and damaged ones, are read as the library reads them", arguments: Fuzz.seeds(1...2))
    func commands(seed: UInt64) throws {
        var generator = CommandGenerator(seed: seed)
        var state = ClusterState(limits: FuzzTests.tightLimits)
        var (usual, unusual, previous) = (0, 0, [UInt8]())
        for step in 0..<400 {
            let entry = generator.next(for: state)
            _ = try? state.apply(index: state.index.next, term: generator.term, entry: entry[...])
            guard let envelope = try? Envelope(decoding: entry[...]), let command = try? Command(decoding: envelope)
            else { continue }
            let bytes: [UInt8] = try command.serializedBytes()
            #expect(try expectLibrary(Command.self, bytes), "\(command)")
            guard bytes.count < 2_000 else { continue }
            var variants = [bytes + bytes, bytes + previous]
            for round in 0..<12 {
                let mixed = ((step * 31 + round + Int(seed % 1_000)) * 2_654_435_761) >> 5
                let (place, byte) = (mixed % bytes.count, UInt8(truncatingIfNeeded: mixed >> 11))
                var (replaced, flipped) = (bytes, bytes)
                replaced[place] = byte
                flipped[place] ^= 1 << (byte % 8)
                variants += [replaced, flipped, Array(bytes[..<place])]
            }
            for variant in variants {
                if try expectLibrary(Command.self, variant) { usual += 1 } else { unusual += 1 }
            }
            previous = bytes
        }
        #expect(usual > 1_000 && unusual > 1_000)
    }

    @Test(
        "edge cases of the wire format are read as the library reads them",
        arguments: [
            [0x00], [0x00, 0x00], [0x80, 0x00, 0x01], [0x90, 0x00, 0x01], [0x90, 0x80, 0x00, 0x01], [0x10],
            [0x10, 0x80],
            [0x10] + [UInt8](repeating: 0xFF, count: 9) + [0x7F], [0x10] + [UInt8](repeating: 0xFF, count: 10) + [1],
            [0x08] + [UInt8](repeating: 0xFF, count: 9) + [1], [0x38, 0x80, 0x80, 0x80, 0x80, 0x10],
            [0x1A, 3, 0xEF, 0xBB, 0xBF], [0x1A, 3, 0xF0, 0x9F, 0x98], [0x1A, 3, 0xED, 0xA0, 0x80],
            [0x1A, 2, 0xC0, 0x80],
            [0x1A, 0x81, 0x00, 0x41], [0x1A] + [UInt8](repeating: 0xFF, count: 9) + [1], [0x18, 1], [0x29, 1, 2, 3],
            [0x0B, 0x0C], [0x6A, 2, 0x08, 1, 0x6A, 3, 0x12, 1, 0x41],
        ] as [[UInt8]])
    func edges(bytes: [UInt8]) throws { _ = try expectLibrary(EventRecord.self, bytes) }
}
