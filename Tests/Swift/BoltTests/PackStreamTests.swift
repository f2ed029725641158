import NIOCore
import TestSupport
import Testing

@testable import Bolt

@Suite("PackStream")
struct PackStreamTests {
    @Test("values are decoded and encoded as the official Python driver encodes them")
    func officialDriver() async throws {
        let lines = try await PythonProgram.run("packstream_oracle.py", []).utf8.split(separator: UInt8(ascii: "\n"))
        #expect(lines.count > 550)
        for (number, line) in lines.enumerated() {
            let parts = line.split(separator: UInt8(ascii: "\t")).map { String(decoding: $0, as: UTF8.self) }
            let expected = try ByteBuffer(plainHexEncodedBytes: parts[1])
            var (input, output) = (expected, ByteBuffer())
            let value = try input.readPackStream(depth: 8)
            output.writePackStream(value)
            let (isDecoded, isEncoded) = (describe(value) == parts[0] && input.readableBytes == 0, output == expected)
            #expect(isDecoded && isEncoded, "value \(number): \(parts[0].prefix(80))")
        }
    }

    @Test(
        "invalid input is refused",
        arguments: ["", "c4", "c900", "d2ffffffff", "d6ffffffff", "daffffffff", "a10101", "b1", "8261", "91919101"])
    func invalid(hexadecimal: String) throws {
        var bytes = try ByteBuffer(plainHexEncodedBytes: hexadecimal)
        #expect(throws: BoltError.self) { try bytes.readPackStream(depth: 2) }
    }

    @Test("a response may arrive byte by byte, with keep-alives between its messages")
    func fragments() throws {
        var bytes = ByteBuffer(bytes: [0, 0])
        BoltRequest(tag: 0x71, fields: [[7, "x"]]).write(to: &bytes)
        bytes.writeBytes([0, 0])
        BoltRequest(tag: 0x70, fields: [[:]]).write(to: &bytes)
        var reader = ResponseReader(limits: BoltLimits())
        while let byte = bytes.readSlice(length: 1) {
            try reader.append(byte)
            #expect(try reader.results(requests: 1) == (bytes.readableBytes == 0 ? [[[7, "x"]]] : nil))
        }
    }

    private func hexadecimal(_ bytes: [UInt8]) -> String {
        let digits = Array("0123456789abcdef".utf8)
        return String(decoding: bytes.flatMap { [digits[Int($0 >> 4)], digits[Int($0 & 15)]] }, as: UTF8.self)
    }

    private func describe(_ value: BoltValue) -> String {
        switch value {
        case .null: "none"
        case .bool(let flag): "\(flag)"
        case .integer(let number): "\(number)"
        case .float(let number): "f\(number.bitPattern)"
        case .string(let text): "s" + hexadecimal(Array(text.utf8))
        case .bytes(let bytes): "b" + hexadecimal(bytes)
        case .list(let items): "[\(items.map(describe).joined(separator: ","))]"
        case .map(let entries):
            "{\(entries.sorted { $0.key < $1.key }.map { "\($0):\(describe($1))" }.joined(separator: ","))}"
        case .structure(let tag, let fields): "\(tag)\(describe(.list(fields)))"
        }
    }
}
