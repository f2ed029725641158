import ClusterState
import FoundationEssentials
import SwiftProtobuf
import TestSupport

extension CommandGenerator {
    /// Writes that continue, repeat, skip, replace and end parts. Some are large enough to fill chunks.
    mutating func streamCommand(for holder: StepHolder) -> Command.OneOf_Body {
        var command = StreamsWritten()
        for _ in 0...random.below(4) {
            var write = StreamWrite()
            write.holder = holder
            write.part = random.chance(98) ? "p\(random.below(3))" : ""
            write.version = random.chance(80) ? 0 : UInt32(random.below(3))
            write.index = random.chance(60) ? 0 : UInt64(random.below(5))
            let count = random.below(random.chance(20) ? 400 : 5)
            write.values = Data(String(repeating: "\"token\"\n", count: count).utf8)
            write.ends = random.chance(30)
            if write.ends { write.note = "\(count) items" }
            if random.chance(50) { write.checkpoints = ["c\(random.below(4))"] }
            command.writes.append(write)
        }
        return .streamsWritten(command)
    }
}
