import Foundation

/// The checkout whose scripts start clusters and whose `chaos/` holds the drills.
struct Project: Sendable {
    var root: String

    /// The program that runs.
    static var executable: String { URL(fileURLWithPath: "/proc/self/exe").resolvingSymlinksInPath().path }

    /// The one around the working folder, or else the one in which this program was built.
    /// - Throws: `DrillError.refused` if there is neither.
    static func find() throws -> Project {
        for start in [FileManager.default.currentDirectoryPath, executable] {
            let parts = start.split(separator: "/")
            for count in (0...parts.count).reversed() {
                let root = "/" + parts.prefix(count).joined(separator: "/")
                if FileManager.default.fileExists(atPath: root + "/chaos/lib/sandbox") { return Project(root: root) }
            }
        }
        throw DrillError.refused("run amas-drill inside a checkout of AMAS: it needs cluster/ and chaos/")
    }

    /// The YAML files of a folder of `chaos/`, in alphabetical order.
    func files(in folder: String) throws -> [String] {
        let path = "\(root)/chaos/\(folder)"
        return try FileManager.default.contentsOfDirectory(atPath: path).filter { $0.hasSuffix(".yaml") }.sorted()
            .map { "\(path)/\($0)" }
    }

    /// - Parameter name: a file, or a name that `amas-drill list` shows.
    func suite(_ name: String) throws -> Suite {
        let candidates = ["\(root)/chaos/suites/\(name).yaml", "\(root)/chaos/drills/\(name).yaml", name]
        guard let file = candidates.first(where: FileManager.default.fileExists) else {
            throw DrillError.refused("no drill, suite or file named \(name); see amas-drill list")
        }
        return try Suite.load(file)
    }

    /// How often each kind of fault is assumed to happen in 30 days, by the label of its step.
    func faultRates() throws -> [String: Double] {
        try Fields.read(file: root + "/chaos/fault-rates.yaml") { fields in
            try fields.keys.reduce(into: [:]) { $0[$1] = try fields.number($1, 0.0...100_000) }
        }
    }

    /// The release build of a product, or else its debug build.
    /// - Parameter given: what the user named instead.
    func program(_ product: String, given: String?) throws -> String {
        let candidates = given.map { [$0] } ?? ["release", "debug"].map { "\(root)/.build/\($0)/\(product)" }
        guard let path = candidates.first(where: FileManager.default.isExecutableFile) else {
            throw DrillError.refused(
                "\(given ?? product) was not found; run: ./cluster/swift build -c release --product \(product)")
        }
        return URL(fileURLWithPath: path).path
    }
}
