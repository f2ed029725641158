import NIOCore

extension ByteBuffer {
    /// Appends the shortest PackStream encoding of a value. Map entries are sorted by key.
    mutating func writePackStream(_ value: BoltValue) {
        switch value {
        case .null: writeMarker(0xC0)
        case .bool(let flag): writeMarker(flag ? 0xC3 : 0xC2)
        case .integer(let number): writeNumber(number)
        case .float(let number): writeMultipleIntegers(UInt8(0xC1), number.bitPattern)
        case .string(let text):
            writeSize(text.utf8.count, tiny: 0x80, sized: 0xD0)
            writeString(text)
        case .bytes(let bytes):
            writeSize(bytes.count, tiny: nil, sized: 0xCC)
            writeBytes(bytes)
        case .list(let items):
            writeSize(items.count, tiny: 0x90, sized: 0xD4)
            for item in items { writePackStream(item) }
        case .map(let entries):
            writeSize(entries.count, tiny: 0xA0, sized: 0xD8)
            for (key, entry) in entries.sorted(by: { $0.key < $1.key }) {
                writePackStream(.string(key))
                writePackStream(entry)
            }
        case .structure(let tag, let fields):
            precondition(fields.count < 16, "a structure has at most 15 fields")
            writeMultipleIntegers(0xB0 | UInt8(fields.count), tag)
            for field in fields { writePackStream(field) }
        }
    }

    private mutating func writeMarker(_ marker: UInt8) { writeInteger(marker) }

    private mutating func writeNumber(_ number: Int64) {
        if (-16...127).contains(number) {
            writeInteger(Int8(number))
        } else if let short = Int8(exactly: number) {
            writeMultipleIntegers(UInt8(0xC8), short)
        } else if let short = Int16(exactly: number) {
            writeMultipleIntegers(UInt8(0xC9), short)
        } else if let short = Int32(exactly: number) {
            writeMultipleIntegers(UInt8(0xCA), short)
        } else {
            writeMultipleIntegers(UInt8(0xCB), number)
        }
    }

    /// - Parameter sized: the marker for an 8-bit size. Those for 16 and 32 bits follow it.
    private mutating func writeSize(_ size: Int, tiny: UInt8?, sized: UInt8) {
        if let tiny, size < 16 {
            writeMarker(tiny | UInt8(size))
        } else if let short = UInt8(exactly: size) {
            writeMultipleIntegers(sized, short)
        } else if let short = UInt16(exactly: size) {
            writeMultipleIntegers(sized + 1, short)
        } else {
            writeMultipleIntegers(sized + 2, UInt32(size))
        }
    }
}
