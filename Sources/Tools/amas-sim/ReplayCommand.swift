import ArgumentParser
import RaftSimulation

struct ReplayCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "replay", abstract: "Runs one seed and prints the result.")

    @Argument(help: "The seed.")
    var seed: UInt64

    @Flag(help: "Print every step of every node and every simulated event.")
    var trace = false

    @Flag(help: "Run it twice and compare.")
    var twice = false

    func run() throws {
        let report = Simulation.run(seed: seed, trace: trace ? Trace { Terminal.print($0) } : Trace())
        if twice {
            let again = Simulation.run(seed: seed)
            guard again.hash == report.hash else {
                Terminal.say("seed \(seed) is not deterministic: \(report.hash), \(again.hash)")
                throw ExitCode(1)
            }
            Terminal.say("ran twice: both runs have the hash \(report.hash)")
        }
        Terminal.say(report.summary)
        if report.violation != nil { throw ExitCode(1) }
    }
}

extension Simulation.Report {
    var summary: String {
        let counts = marks.filter { $0.count > 0 }.map { "\($0.name) \($0.count)" }.joined(separator: ", ")
        let verdict = violation.map { "VIOLATION \($0)" } ?? (isVoid ? "void: too little progress" : "clean")
        return """
            seed \(seed): \(verdict)
            \(nodes) nodes, \(virtualMicroseconds / 1000) virtual ms, \(events) events, \(steps) steps, \(committed) committed, \
            \(operations) operations, hash \(hash)
            \(counts)
            """
    }
}
