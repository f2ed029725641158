/// The files of a project by path, and the faults in them.
public struct PlantedProject: Sendable {
    public var files: [String: String]
    /// Empty for a project that is as it should be.
    public var planted: Set<Planted>

    public init(_ files: [String: String], planted: Set<Planted> = []) {
        self.files = files
        self.planted = planted
    }

    /// - Parameter files: each fault is marked where it stands, `line ⟵ rule, rule`; the marks are taken out.
    init(marked files: [String: String]) {
        self.init([:])
        for (path, text) in files {
            let lines = text.split(separator: "\n", omittingEmptySubsequences: false).enumerated().map { number, line in
                let parts = line.split(separator: " ⟵ ", maxSplits: 1)
                for rule in parts.dropFirst().joined().split(separator: ", ") {
                    planted.insert(Planted(String(rule), path, number + 1))
                }
                return parts.first.map(String.init) ?? ""
            }
            self.files[path] = lines.joined(separator: "\n") + "\n"
        }
    }

    /// The same project in a folder of another.
    public func moved(to folder: String) -> PlantedProject {
        PlantedProject(
            Dictionary(uniqueKeysWithValues: files.map { ("\(folder)/\($0)", $1) }),
            planted: Set(planted.map { Planted($0.rule, "\(folder)/\($0.path)", $0.line) }))
    }
}
