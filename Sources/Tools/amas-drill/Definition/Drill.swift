import Foundation

/// One experiment, as its file says it. `docs/drills.md` lists the keys.
struct Drill: Sendable {
    var file: String
    var hypothesis: String
    /// Decides the targets, the order of requests and the fate of packets. Timing is real, and does not repeat.
    var seed: UInt64
    var nodes: Int
    /// Settings of the nodes, by the names of their environment variables.
    var settings: [String: String]
    var workload: Workload
    var method: [Step]
    /// How often the whole method is run.
    var rounds: Int
    var checks: Checks
    /// How long the cluster may take to be whole again after a rollback.
    var recoveryLimit: Duration

    var name: String { URL(fileURLWithPath: file).deletingPathExtension().lastPathComponent }

    /// What the cluster must offer.
    var facilities: Set<Facility> {
        var all = Set(method.flatMap(\.flattened).flatMap(\.fault.needs))
        if workload.chatPercent > 0 { all.insert(.providers) }
        if !settings.isEmpty { all.insert(.sandbox) }
        return all
    }

    /// The time of faults and pauses. Starting, recovering and verifying come on top.
    var plannedSeconds: Double { Double(rounds) * method.reduce(0) { $0 + $1.plannedSeconds(nodes: nodes) } }

    init(_ fields: Fields, file: String) throws {
        self.file = file
        hypothesis = try fields.text("hypothesis")
        seed = try fields.number("seed", 0...UInt64.max, default: 1)
        nodes = try fields.number("nodes", 3...7, default: 3)
        guard nodes % 2 == 1 else { throw fields.problem("nodes must be 3, 5 or 7", at: "nodes") }
        settings = try fields.section("settings") { section in
            try section.keys.reduce(into: [:]) { all, key in
                all["AMAS_" + key.uppercased().replacing(".", with: "_")] = try section.text(key)
            }
        }
        workload = try fields.section("workload", Workload.init)
        method = try fields.list("method") { try Step($0) }
        guard !method.isEmpty else { throw fields.problem("method needs at least one step", at: "method") }
        rounds = try fields.number("rounds", 1...1_000, default: 1)
        checks = try fields.section("checks", Checks.init)
        recoveryLimit = try fields.section("rollback") {
            .seconds(try $0.number("recovery_seconds", 1...3_600, default: 60))
        }
    }

    /// - Throws: `DrillError.invalid`.
    static func load(_ file: String) throws -> Drill { try Fields.read(file: file) { try Drill($0, file: file) } }
}
