import Foundation
import Programs
import RaftSimulation
import Testing

@testable import amas_drill

@Suite("Drill files")
struct DefinitionTests {
    private static let step = "method: [{fault: ring}]\n"

    @Test(
        "a mistake is named with its line",
        arguments: [
            ("method: []", "2: method needs at least one step"),
            ("method: kill", "2: method must be a list"),
            ("method:\n- fault: kil", "3: unknown fault kil"),
            ("method:\n- fault: kill", "3: targets is missing: one of leader,"),
            ("method:\n- fault: ring\n  targets: all", "4: unknown key targets"),
            ("method: [{fault: ring, seconds: nan}]", "2: seconds must be a number"),
            ("method: [{fault: impair, targets: all}]", "2: set delay_ms"),
            (step + "checks: {max_windw_ms: 3}", "3: unknown key max_windw_ms; valid keys: max_elections,"),
            (step + "workload: {rate: 0}", "3: rate must be a number from 5 to 5000"),
            (step + "nodes: 4", "3: nodes must be 3, 5 or 7"),
            ("method: [", " is not YAML"),
        ])
    func mistakes(lines: String, message: String) {
        let error = #expect(throws: DrillError.self) { try drill(lines) }
        #expect(error?.description.hasPrefix("test.yaml:" + message) == true)
    }

    @Test("the full suite has every drill, every fault, and every kind that has a rate")
    func catalogue() throws {
        let project = try Project.find()
        for file in try project.files(in: "suites") { _ = try Suite.load(file) }
        let drills = try project.suite("full").drills
        let steps = drills.flatMap(\.method).flatMap(\.flattened)
        #expect(try Set(drills.map(\.name)) == Set(project.files(in: "drills").map { try Drill.load($0).name }))
        #expect(Set(steps.map { type(of: $0.fault).name }) == Set(FaultCatalogue.all.map { $0.name }))
        #expect(try Set(project.faultRates().keys).isSubset(of: steps.map(\.label)))
    }

    @Test("a planted defect still fits the sources", arguments: ["no-fsync", "no-fencing", "breaker-reset"])
    func defects(name: String) async throws {
        try await Script.run(["git", "-C", Project.find().root, "apply", "--check", "chaos/defects/\(name).patch"])
    }

    @Test("targets are as many as they say, with or without the leader", arguments: Targets.allCases, [3, 5, 7])
    func targets(targets: Targets, count: Int) {
        var random = RandomStream(seed: 1, subject: .faults)
        let nodes = Array(Node.possible.prefix(count))
        let groups = targets.groups(of: nodes, leader: nodes[1], using: &random)
        #expect(groups.count == (targets == .each ? count : 1))
        #expect(groups.allSatisfy { Set($0).count == targets.count(of: count) })
        if targets != .one { #expect(groups.joined().contains(nodes[1]) != [.follower, .majority].contains(targets)) }
    }

    @Test(
        "a named cluster admits only harmless faults within the blast radius",
        arguments: [
            ("{fault: restart, targets: each}", true), ("{fault: kill, targets: majority}", false),
            ("{fault: kill, targets: leader, during: [{fault: pause, targets: leader}]}", false),
            ("{fault: wipe, targets: one}", false),
            ("{fault: kill, targets: one, during: [{fault: postgres_down}]}", false),
        ])
    func admission(step: String, isAdmitted: Bool) throws {
        let drill = try drill("method: [\(step)]")
        #expect(((try? NamedVenue.admit(drill, nodes: 3, maxNodes: 1)) != nil) == isAdmitted)
    }
}
