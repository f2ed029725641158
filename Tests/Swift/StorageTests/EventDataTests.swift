import ClusterState
import SwiftProtobuf
import Testing

@testable import Storage

struct EventDataTests {
    @Test("the direct encoder keeps every field of the schema, including ones that are added later")
    func everyField() throws {
        let largest = [UInt8](repeating: 0xFF, count: 8)
        let traceParts: [[UInt8]] = [[29, 9], largest, [17], largest, [25], largest, [32, 1]]
        let values: [(wireType: Int, bytes: [UInt8])] = [
            (0, [0]), (0, [1]), (1, largest), (2, [0]), (2, [3, 0x61, 0, 0x22]), (2, Array(traceParts.joined())),
        ]
        var texts: Set<String> = []
        for number in 1...100 {
            for value in values {
                let tag: Int = number * 8 + value.wireType
                var bytes: [UInt8] = [UInt8(tag % 128)]
                if tag >= 128 { bytes = [bytes[0] | 0x80, UInt8(tag / 128)] }
                bytes += value.bytes
                guard let record = try? EventRecord(serializedBytes: bytes) else { continue }
                let text = EventData.text(of: record)
                let expected = try #require(EventData.record(EventData.generalText(of: record)))
                #expect(EventData.record(text) == expected, "field \(number)")
                texts.insert(text)
            }
        }
        #expect(texts.count > 20)
    }
}
