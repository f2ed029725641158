import Foundation

/// The reports of all runs: a folder for each, named by its time and its suite.
struct ReportArchive: Sendable {
    var path: String

    /// The folders of the runs that have a report, oldest first.
    var runs: [String] {
        ((try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []).sorted().map { "\(path)/\($0)" }
            .filter { FileManager.default.fileExists(atPath: $0 + "/run.json") }
    }

    /// - Throws: `DrillError.refused` if there is none.
    func lastRun() throws -> String {
        guard let last = runs.last else {
            throw DrillError.refused("no report in \(path); create one with amas-drill run")
        }
        return last
    }

    /// The last run of the same suite before this one.
    func run(before run: String) -> String? {
        func suite(_ run: String) -> Substring { URL(fileURLWithPath: run).lastPathComponent.drop { $0 != "_" } }
        return runs.last { $0 < run && suite($0) == suite(run) }
    }

    /// The name of the folder for a run that begins then.
    func folder(forRunOf suite: String, at date: Date) -> String {
        "\(path)/\(date.formatted(Date.ISO8601FormatStyle(timeSeparator: .omitted)))_\(suite)"
    }

    /// - Throws: `DrillError.refused` if the folder holds no report that this version can read.
    static func read(_ run: String) throws -> RunReport {
        guard let report = try? JSON.read(RunReport.self, from: run + "/run.json") else {
            throw DrillError.refused("\(run) has no readable run.json")
        }
        return report
    }

    static func write(_ report: RunReport, to run: String) throws {
        let blocks = report.blocks
        try JSON.write(lines: [report], to: run + "/run.json")
        try (blocks.text + "\n").write(toFile: run + "/report.txt", atomically: true, encoding: .utf8)
        try blocks.html(title: report.suite).write(toFile: run + "/report.html", atomically: true, encoding: .utf8)
    }
}
