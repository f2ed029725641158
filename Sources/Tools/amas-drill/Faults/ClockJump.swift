import Foundation

struct ClockJump: Fault {
    static let name = "clock_jump"
    static let summary = "the wall clock jumps by offset_seconds, and back at the rollback"
    let needs: Set<Facility> = [.clocks]
    let offsetSeconds: Int64

    init(_ fields: Fields) throws { offsetSeconds = try fields.number("offset_seconds", -31_536_000...31_536_000) }

    func inject(_ injection: Injection) throws {
        for node in injection.targets {
            let file = URL(fileURLWithPath: injection.cluster.folder(of: node) + "/clock")
            injection.rollback.add { try Self.write(0, to: file) }
            try Self.write(offsetSeconds, to: file)
        }
    }

    /// In place: `chaos/lib/wall-clock.c` has mapped the file into the node's memory.
    private static func write(_ offset: Int64, to file: URL) throws {
        try FileHandle(forWritingTo: file).write(contentsOf: withUnsafeBytes(of: offset) { Data($0) })
    }
}
