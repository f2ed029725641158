import AnalysisKit
import JSON

/// The JavaScript test framework that each `package.json` of a project uses.
struct ScriptFrameworks {
    private var byDirectory: [String: TestCase.Framework] = [:]

    /// By package name, runners of unit tests first.
    static let packages: [(name: String, framework: TestCase.Framework)] = [
        ("vitest", .vitest), ("jest", .jest), ("@jest/globals", .jest), ("react-scripts", .jest), ("mocha", .mocha),
        ("jasmine", .jasmine), ("jasmine-core", .jasmine), ("ava", .ava), ("tap", .tap), ("tape", .tap),
        ("node:test", .nodeTest), ("bun:test", .bun), ("@playwright/test", .playwright), ("cypress", .cypress),
    ]

    init(_ files: [SourceFile]) {
        for file in files where file.fileName == "package.json" {
            guard let manifest = try? Manifest.json(file) else { continue }
            let command = manifest["scripts"]?["test"]?.stringValue ?? ""
            let words = Set(command.split { !$0.isLetter }.map(String.init))
            let run =
                command.contains("node --test") ? .nodeTest : Self.packages.first { words.contains($0.name) }?.framework
            let installed = Self.packages.first { package in
                ["devDependencies", "dependencies"].contains { manifest[$0]?[package.name] != nil }
            }
            byDirectory[file.ancestors[0]] = run ?? installed?.framework
        }
    }

    /// That of the nearest `package.json` that names one.
    func framework(of file: SourceFile) -> TestCase.Framework? {
        byDirectory.isEmpty ? nil : file.ancestors.lazy.compactMap { byDirectory[$0] }.first
    }
}
