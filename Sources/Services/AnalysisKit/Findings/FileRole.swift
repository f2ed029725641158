/// What a file is for. Findings are ranked by the role of their file.
public enum FileRole: String, Sendable, Hashable, Codable, CaseIterable {
    case product, test, example, documentation, generated, vendored

    /// Classifies a file by its path alone.
    /// - Parameter path: relative to the target, so that the directories above the target do not count.
    public init(path: String) {
        let parts: [Substring] = path.utf8.split(separator: Ascii.slash).map { Substring($0) }
        let name: Substring = parts.last ?? ""
        let directories: [Substring] = Array(parts.dropLast())
        self =
            Self.origin(name: name.lowercased(), directories: directories.map { $0.lowercased() })
            ?? Self.purpose(name: name, directories: directories)
    }

    /// The role that a file's content gives it: minified, written by a program, or a copy of a library.
    static func ofContent(_ bytes: [UInt8], language: Language, lines: Int) -> FileRole? {
        if [.javascript, .css].contains(language) {
            // `/*!` marks the licence banner of a distributed library.
            if bytes.starts(with: "/*!".utf8), hasVersion(bytes.prefix(200)) { return .vendored }
            if bytes.count > 2_048, bytes.count > 400 * lines { return .generated }
        }
        // Lock files carry the same markers, but they decide what the product ships.
        guard ![.text, .json, .toml].contains(language) else { return nil }
        let head: [UInt8] = bytes.prefix(2_048).map(Ascii.lowercased)
        let isMarked: Bool = head.split(separator: Ascii.newline).contains { line in
            guard let first = line.first(where: { !Ascii.isSpace($0) }), "#/*<-;".utf8.contains(first) else {
                return false
            }
            return generatorMarkers.contains { ByteSearch.first($0, in: line) != nil }
        }
        return isMarked ? .generated : nil
    }

    /// Whether a directory of this name holds tests.
    public static func isTestDirectory(_ name: some StringProtocol) -> Bool {
        let lowercased: String = name.lowercased()
        // `tests_unit` and `integrationtest`, but not `test-runner`, which may be a product.
        if qualifiedTestDirectories.contains(lowercased) { return true }
        // `CartTests`, `Cart.Test` and `e2e-tests`, but not `contests`.
        return testDirectories.contains(lowercased) || name.hasSuffix("Tests") || name.hasSuffix("Test")
            || ["-tests", "_tests", "-test", "_test", "-fixtures", "_fixtures"].contains(where: lowercased.hasSuffix)
    }

    private static func hasVersion(_ banner: ArraySlice<UInt8>) -> Bool {
        banner.indices.dropLast(2).contains {
            Ascii.isDigit(banner[$0]) && banner[$0 + 1] == UInt8(ascii: ".") && Ascii.isDigit(banner[$0 + 2])
        }
    }

    private static func origin(name: String, directories: [String]) -> FileRole? {
        if directories.contains(where: vendorDirectories.contains) || directories.first == "deps" { return .vendored }
        if zip(directories, directories.dropFirst()).contains(where: { $0 == "wwwroot" && $1 == "lib" }) {
            return .vendored
        }
        // A known library, or a script with a version in its name, such as `chart-4.4.js`.
        if name.hasSuffix(".js"),
            libraries.contains(String(name.prefix { $0 != "." && $0 != "-" }))
                || hasVersion(ArraySlice(name.utf8.drop { $0 != UInt8(ascii: "-") }))
        {
            return .vendored
        }
        let isGenerated: Bool =
            directories.contains(where: generatedDirectories.contains) || generatedNames.contains(name)
            || generatedEndings.contains(where: name.hasSuffix) || name.hasPrefix("zz_generated")
        return isGenerated ? .generated : nil
    }

    private static func purpose(name: Substring, directories: [Substring]) -> FileRole {
        let lowercased: String = name.lowercased()
        let words: [Substring] = lowercased.split(separator: ".")
        let suffix: Substring = words.count > 1 ? words[words.count - 1] : ""
        // Below `src/main` the directories are package names, such as `com/example/demo`.
        let packages: Int? = directories.indices.dropLast().first {
            directories[$0] == "src" && directories[$0 + 1] == "main"
        }
        let places: ArraySlice<Substring> = directories[..<(packages ?? directories.count)]
        let names: [String] = places.map { $0.lowercased() }
        // Specifications of an API are kept in `spec`, too.
        let isSpec: Bool =
            (names.contains("spec") || names.contains("specs"))
            && Language.byExtension[String(suffix)]?.isProgramming == true
        // Perl's convention of `t/` is also followed elsewhere.
        if isSpec || names.first == "t" || places.contains(where: { isTestDirectory($0) }) { return .test }
        // Deeper in a tree, `testing` is usually a library's support for its users' tests.
        if names.first == "testing" { return .test }
        if packages == nil, isTestFile(name, words: words) { return .test }
        if names.contains(where: exampleDirectories.contains) { return .example }
        if words.dropFirst().contains(where: { $0 == "example" || $0 == "sample" }) { return .example }
        if words.contains("env"), ["template", "dist"].contains(suffix) { return .example }
        if names.contains(where: documentationDirectories.contains) || proseExtensions.contains(suffix) {
            return .documentation
        }
        return ["", "txt"].contains(suffix) && proseNames.contains(words.first ?? "") ? .documentation : .product
    }

    private static func isTestFile(_ name: Substring, words: [Substring]) -> Bool {
        guard words.count > 1, let stem = words.first, let suffix = words.last else { return false }
        if stem.hasSuffix("_test") || stem.hasSuffix("_unittest") || words.dropFirst().dropLast().contains("test") {
            return true
        }
        guard Language.byExtension[String(suffix)]?.isProgramming == true else { return false }
        if suffix == "go", stem.contains("_test_") || stem.hasSuffix("_fuzz") { return true }
        if ["_tests", "-test", "-tests"].contains(where: { stem.hasSuffix($0) }) { return true }
        let written: Substring = name.prefix { $0 != "." }
        return stem.hasPrefix("test_") || ["conftest", "tests", "test"].contains(stem) || written.hasSuffix("Tests")
            || written.hasSuffix("Test") || (stem.hasSuffix("_spec") && ["rb", "lua"].contains(suffix))
            || words.dropFirst().dropLast().contains(where: { ["spec", "e2e-spec", "cy"].contains($0) })
    }

    private static let testDirectories: Set<String> = [
        "test", "tests", "__tests__", "testdata", "test-data", "test_data", "fixtures", "__fixtures__", "__mocks__",
        "__snapshots__", "testfixtures", "testutil", "testutils", "test-utils", "testsuite", "unittests", "e2e",
        "cypress", "playwright", "benches", "benchmarks", "fuzz", "__test__", "__spec__", "__specs__",
    ]
    private static let qualifiedTestDirectories: Set<String> = {
        let qualifiers = [
            "unit", "integration", "e2e", "functional", "acceptance", "regression", "smoke", "system", "browser",
            "cases", "suite", "suites", "helpers", "support", "utils",
        ]
        var names: Set<String> = []
        for qualifier in qualifiers {
            for word in ["test", "tests"] {
                names.formUnion([qualifier + word, word + qualifier, "\(word)-\(qualifier)", "\(word)_\(qualifier)"])
            }
        }
        return names
    }()
    private static let exampleDirectories: Set<String> = [
        "example", "examples", "_examples", "sample", "samples", "demo", "demos", "tutorial", "tutorials", "docs_src",
    ]
    private static let documentationDirectories: Set<String> = ["doc", "docs", "documentation"]
    private static let proseExtensions: Set<Substring> = ["md", "mdx", "markdown", "rst", "adoc", "asciidoc", "rdoc"]
    private static let proseNames: Set<Substring> = [
        "readme", "changelog", "changes", "history", "news", "license", "licence", "copying", "notice", "authors",
        "contributing",
    ]
    private static let vendorDirectories: Set<String> = [
        "vendor", "_vendor", "vendored", "third_party", "third-party", "thirdparty", "3rdparty", "node_modules",
        "bower_components", "site-packages", "carthage", ".yarn",
    ]
    private static let libraries: Set<String> = ["jquery", "modernizr", "lodash", "underscore", "popper", "require"]
    private static let generatedDirectories: Set<String> = [
        "dist", "generated", "__generated__", "generated-sources", ".next", ".nuxt", "_site", "htmlcov", "lcov-report",
        ".mvn", "javadoc", "apidocs",
    ]
    private static let generatedNames: Set<String> = [
        "gradlew", "gradlew.bat", "gradle-wrapper.properties", "mvnw", "mvnw.cmd", "config.guess", "config.sub",
        "ltmain.sh", "install-sh", "depcomp", "aclocal.m4",
    ]
    private static let generatedEndings: [String] = [
        ".min.js", ".min.css", ".bundle.js", ".js.map", ".css.map", ".pb.go", ".pb.cc", ".pb.h", ".pb.swift", "_pb2.py",
        "_pb2_grpc.py", "_pb.js", ".designer.cs", ".g.cs", ".g.dart", ".freezed.dart",
    ]
    private static let generatorMarkers: [[UInt8]] = [
        "@generated", "code generated by", "<auto-generated", "file is autogenerated", "file is auto-generated",
        "file was automatically generated", "file is automatically generated", "file is generated",
        "file was generated", "dockerfile is generated", "generated by the protocol buffer",
        "generated by gnu autoconf",
        "generated by django", "made by gnu bison", "generated by flex",
    ].map { Array($0.utf8) }
}
