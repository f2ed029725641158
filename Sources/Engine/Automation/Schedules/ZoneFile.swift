/// A zoneinfo file in the TZif format of RFC 8536, version 2 or later.
struct ZoneFile: Sendable {
    /// Where the parts of one data block start.
    private struct Layout {
        static let headerBytes = 44
        static let typeBytes = 6

        let transitionCount: Int
        let typeCount: Int
        let times: Int
        let typeIndexes: Int
        let types: Int
        let end: Int

        init?(_ bytes: [UInt8], at start: Int, timeBytes: Int) {
            guard start + Self.headerBytes <= bytes.count, bytes[start...].starts(with: "TZif".utf8) else { return nil }
            func count(_ index: Int) -> Int { Int(ZoneFile.number(bytes, at: start + 20 + 4 * index, length: 4)) }
            let indicatorBytes = count(0) + count(1)
            let leapSecondBytes = count(2) * (timeBytes + 4)
            let nameBytes = count(5)
            transitionCount = count(3)
            typeCount = count(4)
            times = start + Self.headerBytes
            typeIndexes = times + transitionCount * timeBytes
            types = typeIndexes + transitionCount
            end = types + typeCount * Self.typeBytes + nameBytes + leapSecondBytes + indicatorBytes
            guard typeCount > 0, end <= bytes.count else { return nil }
        }
    }

    /// The start of 2020. Schedules need no older transitions.
    private static let earliestTime: Int64 = 1_577_836_800

    /// The latest first.
    private var transitions: [(time: Int64, offset: Int64)] = []
    private let initialOffset: Int64
    /// Applies after the last transition.
    private let rule: POSIXZoneRule?

    /// Nil if the file is malformed.
    init?(_ bytes: [UInt8]) {
        guard let legacy = Layout(bytes, at: 0, timeBytes: 4), let layout = Layout(bytes, at: legacy.end, timeBytes: 8)
        else { return nil }
        func typeOffset(_ type: Int) -> Int64 {
            Int64(Int32(truncatingIfNeeded: Self.number(bytes, at: layout.types + type * Layout.typeBytes, length: 4)))
        }
        let footer = String(decoding: bytes[layout.end...].dropFirst().dropLast(), as: UTF8.self)
        initialOffset = typeOffset(0)
        rule = POSIXZoneRule(footer)
        guard rule != nil || footer.isEmpty else { return nil }
        for index in (0..<layout.transitionCount).reversed() {
            let type = Int(bytes[layout.typeIndexes + index])
            guard type < layout.typeCount else { return nil }
            let time = Int64(bitPattern: Self.number(bytes, at: layout.times + index * 8, length: 8))
            transitions.append((time, typeOffset(type)))
            if time < Self.earliestTime { break }
        }
    }

    func offset(at time: Int64) -> Int64 {
        if let rule, time >= transitions.first?.time ?? .min { return rule.offset(at: time) }
        return transitions.first { $0.time <= time }?.offset ?? initialOffset
    }

    private static func number(_ bytes: [UInt8], at start: Int, length: Int) -> UInt64 {
        bytes[start..<start + length].reduce(0) { $0 << 8 | UInt64($1) }
    }
}
