import Foundation

/// Drills that are run one after the other. A single drill is a suite of one.
struct Suite: Sendable {
    /// What a missed check does to the exit code. Gates, progress and recovery always count.
    enum CheckPolicy: String, CaseIterable, Codable { case enforce, report }

    var name: String
    var drills: [Drill]
    var checks = CheckPolicy.enforce

    /// Reads a suite, whose drills are named relative to it, or a drill.
    /// - Throws: `DrillError.invalid`.
    static func load(_ file: String) throws -> Suite {
        let url = URL(fileURLWithPath: file)
        let name = url.deletingPathExtension().lastPathComponent
        return try Fields.read(file: file) { fields in
            guard fields.keys.contains("drills") else {
                return Suite(name: name, drills: [try Drill(fields, file: file)])
            }
            let drills = try fields.texts("drills").map {
                try Drill.load(
                    URL(fileURLWithPath: $0, relativeTo: url.deletingLastPathComponent().absoluteURL)
                        .standardizedFileURL.path)
            }
            guard Set(drills.map(\.name)).count == drills.count else {
                throw fields.problem("two drills have the same name", at: "drills")
            }
            return Suite(name: name, drills: drills, checks: try fields.choice("checks", default: .enforce))
        }
    }
}
