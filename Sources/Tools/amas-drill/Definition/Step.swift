/// One entry of a drill's method: a fault, whom it hits, and for how long.
struct Step: Sendable {
    /// What must be seen while the fault lasts.
    enum Expectation: String, CaseIterable {
        /// Writes are acknowledged. The fault is not rolled back before they are.
        case progress
        /// No write is acknowledged, because there is no quorum.
        case noWrites = "no_writes"
        case nothing
    }

    var fault: any Fault
    /// Nil for a fault that is not about particular nodes.
    var targets: Targets?
    /// The least time from the injection to the rollback.
    var seconds: Double
    /// The least time from the rollback to the next step.
    var quietSeconds: Double
    var expectation: Expectation
    /// Steps that are run, one after the other, while this fault lasts.
    var during: [Step]

    /// Names the kind of fault in reports and in `fault-rates.yaml`, such as `kill leader`. A step with others
    /// inside is a kind of its own, because their cost is part of its cost.
    var label: String {
        [type(of: fault).name, targets?.rawValue, during.isEmpty ? nil : "(combined)"].compactMap(\.self)
            .joined(separator: " ")
    }

    /// This step and all within it.
    var flattened: [Step] { [self] + during.flatMap(\.flattened) }

    /// The most nodes that are hit at one time.
    func blastRadius(nodes: Int) -> Int {
        min(nodes, (targets?.count(of: nodes) ?? 0) + (during.map { $0.blastRadius(nodes: nodes) }.max() ?? 0))
    }

    func plannedSeconds(nodes: Int) -> Double {
        let inner = during.reduce(0) { $0 + $1.plannedSeconds(nodes: nodes) }
        return (max(seconds, inner) + quietSeconds) * Double(targets == .each ? nodes : 1)
    }

    init(_ fields: Fields) throws {
        let name = try fields.text("fault")
        guard let kind = FaultCatalogue.all.first(where: { $0.name == name }) else {
            throw fields.problem("unknown fault \(name); see amas-drill list --faults", at: "fault")
        }
        fault = try kind.init(fields)
        targets = kind.takesTargets ? try fields.choice("targets") as Targets : nil
        seconds = try fields.number("seconds", 0...3_600, default: 2)
        quietSeconds = try fields.number("quiet_seconds", 0...3_600, default: 2)
        expectation = try fields.choice("expect", default: .progress)
        during = try fields.list("during") { try Step($0) }
    }
}
