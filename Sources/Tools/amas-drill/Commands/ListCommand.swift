import ArgumentParser

struct ListCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "Lists the suites and drills of chaos/.")

    @Flag(help: "List the available faults instead.")
    var faults = false

    func run() throws {
        if faults {
            let rows = FaultCatalogue.all.map { [$0.name, $0.takesTargets ? "yes" : "no", $0.summary] }
            return print(Block.table([["fault", "targets", "description"]] + rows).text)
        }
        let project = try Project.find()
        let suites = try project.files(in: "suites").map(Suite.load).map { suite in
            [suite.name, "\(Int(suite.drills.reduce(0) { $0 + $1.plannedSeconds })) s", "\(suite.drills.count)"]
        }
        let drills = try project.files(in: "drills").map(Drill.load)
            .map { [$0.name, "\(Int($0.plannedSeconds)) s", $0.hypothesis] }
        let tables: [Block] = [
            .table([["suite", "at least", "drills"]] + suites), .table([["drill", "at least", "hypothesis"]] + drills),
        ]
        print(tables.text)
    }
}
