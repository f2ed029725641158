import ArgumentParser
import Foundation

struct ArchiveOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Directory of the reports. (default: chaos/reports)", valueName: "directory"))
    var reports: String?

    func archive() throws -> ReportArchive {
        ReportArchive(path: URL(fileURLWithPath: try reports ?? Project.find().root + "/chaos/reports").path)
    }
}
