import Foundation

/// The files of one drill of a run. They are also all that leaves a sandbox.
struct DrillFolder: Sendable {
    let path: String

    /// Makes the folder if it is not there.
    init(path: String) throws {
        self.path = path
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
    }

    func write(_ report: DrillReport, operations: [Operation]) throws {
        try JSON.write(lines: operations, to: path + "/operations.ndjson")
        try JSON.write(lines: report.journal, to: path + "/journal.ndjson")
        try JSON.write(lines: [report], to: path + "/drill.json")
    }

    func report() throws -> DrillReport { try JSON.read(DrillReport.self, from: path + "/drill.json") }

    /// For the metrics. A value that cannot be written or read is skipped: the next comes in a second.
    func publish(availability: Double) {
        try? "\(availability)".write(toFile: path + "/availability", atomically: false, encoding: .utf8)
    }

    var publishedAvailability: Double? {
        (try? String(contentsOfFile: path + "/availability", encoding: .utf8)).flatMap { Double($0) }
    }
}
