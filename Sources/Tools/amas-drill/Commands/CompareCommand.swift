import ArgumentParser

struct CompareCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "compare", abstract: "Compares two runs; exit code 1 if a verdict got worse.")

    @Argument(help: "Directory of the earlier run. (default: the previous run of the same suite)")
    var old: String?

    @Argument(help: "Directory of the later run. (default: the latest run)")
    var new: String?

    @OptionGroup var options: ArchiveOptions

    func run() throws {
        let new = try new ?? options.archive().lastRun()
        guard let old = try old ?? options.archive().run(before: new) else {
            throw DrillError.refused("\(new) is the first run of its suite")
        }
        let comparison = Comparison(old: try ReportArchive.read(old), new: try ReportArchive.read(new))
        guard !comparison.isEmpty else { throw DrillError.refused("the two runs have no drill in common") }
        print(comparison.blocks.text)
        if !comparison.regressions.isEmpty { throw ExitCode.failure }
    }
}
