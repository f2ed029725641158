import ArgumentParser

struct ReportCommand: ParsableCommand {
    enum Format: String, CaseIterable, ExpressibleByArgument { case text, short, html, json }

    static let configuration = CommandConfiguration(commandName: "report", abstract: "Prints the report of a run.")

    @Argument(help: "Directory of the run. (default: the latest run)")
    var folder: String?

    @Option(help: "Output format; short omits the details of each drill.")
    var format = Format.text

    @OptionGroup var options: ArchiveOptions

    func run() throws {
        let report = try ReportArchive.read(folder ?? options.archive().lastRun())
        switch format {
        case .text: print(report.blocks.text)
        case .short: print(report.summary.text)
        case .html: print(report.blocks.html(title: report.suite))
        case .json: print(try JSON.line(report), terminator: "")
        }
    }
}
