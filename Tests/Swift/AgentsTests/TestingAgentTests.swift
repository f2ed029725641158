import PlantedFaults
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import CodeAgents

@Suite("Test review")
struct TestingAgentTests {
    private func review(_ folder: TemporaryFolder, target: String = ".") async throws -> AgentResult {
        let context = AgentContext(
            workspace: try Workspace(roots: [folder.path]), threads: testThreads, client: testClient)
        return try await Agent(.testing()).run(AgentInput(target: target), in: context)
    }

    @Test("every planted fault is found where it stands, and nothing else is called one")
    func planted() async throws {
        let folder = try TemporaryFolder()
        let planted = try folder.write(TestingFaults.cart)
        let result = try await review(folder)
        let score = DetectionScore(planted: planted, found: Set(result.findings.map(Planted.init)))
        print("testing_agent: \(score)")
        #expect(score.isPerfect, "\(score)")
        #expect(result.findings.allSatisfy { !$0.evidence.isEmpty })
        #expect(result.summary.contains("9 tests in Swift Testing, pytest, Jest"))
        #expect(result.output.contains("tests run 50.0 % of 10 lines in 4 files"))
        #expect(
            Set(result.artifacts.map(\.name)) == [
                "CartTests.swift", "LedgerTests.swift", "test_report.py", "cart.test.ts",
            ])
    }

    @Test("a well tested project in six languages has no findings")
    func wellTested() async throws {
        let folder = try TemporaryFolder()
        try folder.write(WellTestedProject.project)
        let result = try await review(folder)
        #expect(result.findings.map { "\(Planted($0)): \($0.title): \($0.evidence)" } == [])
        #expect(result.success && result.artifacts.isEmpty)
        #expect(result.summary.contains("19 tests in"))
    }

    @Test(
        "a test that cannot fail is found, whatever it asserts",
        arguments: [
            (
                "tests/test_a.py", "def test_a():\n    …\n",
                ["assert True", "assert 1 == 1, 'same'", "self.assertTrue(True)"]
            ),
            (
                "tests/test_b.py", "def test_b():\n    try:\n        assert f() == 1\n    …\n",
                ["except AssertionError:\n        pass", "except:\n        pass"]
            ),
            (
                "Tests/ATests/a.swift", "import Testing\n@Test func a() { … }\n",
                ["#expect(true)", "#expect(1 == 1)", "XCTAssertEqual(2, 2)"]
            ),
            (
                "a.test.ts", "it('works', () => { … });\n",
                ["expect(true).toBe(true);", "expect(1).toEqual(1);", "try { expect(f()).toBe(1); } catch (e) {}"]
            ),
            ("a_test.go", "package a\nfunc TestA(t *testing.T) { … }\n", ["assert.True(t, true)"]),
            (
                "src/test/java/ATest.java", "class ATest { @Test void a() { … } }\n",
                ["assertTrue(true);", "try { assertEquals(1, f()); } catch (AssertionError e) {}"]
            ),
            ("src/a.rs", "#[test]\nfn a() { … }\n", ["assert_eq!(1, 1);", "assert!(true);"]),
        ] as [(String, String, [String])])
    func idle(path: String, frame: String, statements: [String]) async throws {
        for statement in statements {
            let folder = try TemporaryFolder()
            try folder.write(path, frame.replacing("…", with: statement))
            let rules = try await run(InventoryTool(), in: folder).findings.map(\.rule)
            #expect(rules == ["test.no-assertion"], "\(statement)")
        }
    }

    @Test(
        "an assertion that can fail makes a test",
        arguments: [
            "assert f() == 1", "assert False", "assert 1 == f()",
            "try:\n        assert f()\n    except ValueError:\n        pass",
            "try:\n        f()\n    except OSError:\n        pass\n    assert f()",
        ])
    func lively(statement: String) async throws {
        let folder = try TemporaryFolder()
        try folder.write("tests/test_a.py", "def test_a():\n    \(statement)\n")
        #expect(try await run(InventoryTool(), in: folder).findings.isEmpty)
    }

    @Test(
        "a project without tests is told so once; the tests of a part are found in the rest of its work tree",
        .enabled(if: ToolProgram.git != nil))
    func elsewhere() async throws {
        let folder = try TemporaryFolder()
        try folder.write("go.mod", "module example.org/a\n")
        try folder.write("store/store.go", "package store\n\nfunc Open() {}\n\nfunc Close() {}\n")
        #expect(try await review(folder).findings.map(Planted.init) == [Planted("test.none", "go.mod", 1)])
        try folder.write(
            "tests/store_test.go", "package tests\n\nfunc TestOpen(t *testing.T) { check(t, store.Open()) }\n")
        try DocumentationAgentTests.shell("git init -q .", in: folder)
        let part = try await review(folder, target: "store")
        #expect(part.findings.map(Planted.init) == [Planted("test.unnamed-function", "store/store.go", 5)])
    }

    @Test("sources without tests are told so, also where no manifest makes them a project")
    func withoutManifest() async throws {
        let folder = try TemporaryFolder()
        try folder.write("app/Cart.swift", "public func total() -> Int { 1 }\n")
        let result = try await review(folder)
        #expect(result.findings.map(Planted.init) == [Planted("test.none", "app/Cart.swift", 1)])
        #expect(result.output.contains("No tests were drafted for 1 file whose module cannot be determined"))
    }
}

@Suite("Test reports")
struct TestReportTests {
    @Test("a report that declares entities, is no XML or ends early is named, and the others are read")
    func hostile() async throws {
        let folder = try TemporaryFolder()
        let entities = (1...9).map { "<!ENTITY e\($0) \"\(String(repeating: "&e\($0 - 1);", count: 10))\">" }.joined()
        try folder.write(
            "a.xml",
            "<!DOCTYPE testsuite [<!ENTITY e0 \"ha\">\(entities)]><testsuite><testcase name=\"&e9;\"/></testsuite>")
        try folder.write(
            "b.xml",
            "<!DOCTYPE testsuite [<!ENTITY x SYSTEM \"file:///etc/passwd\">]><testsuite><testcase name=\"a\""
                + ">&x;</testcase></testsuite>"
        )
        try folder.write("c.xml", "<testsuite><testcase name=\"a\">")
        try folder.write("d.xml", "<testsuite><testcase name=\"a\"/></testsuite>")
        let evidence = try await run(TestReportsTool(), in: folder)
        #expect(evidence.notes.count == 3)
        #expect(evidence.notes.prefix(2).allSatisfy { $0.contains("declares entities") })
        #expect(evidence.metric("reported_tests") == 1)
    }

    @Test("reports above the limit on source files are read up to their own")
    func large() async throws {
        let folder = try TemporaryFolder()
        let report = "<testsuite><testcase name=\"a\"/></testsuite>"
        try folder.write("report.xml", report)
        var limits = Limits()
        limits.fileBytes = 10
        limits.code.testReportBytes = report.utf8.count
        #expect(try await run(TestReportsTool(), in: folder, limits: limits).metric("reported_tests") == 1)
        limits.code.testReportBytes -= 1
        #expect(try await run(TestReportsTool(), in: folder, limits: limits).coverage.examined == 0)
    }

    @Test("attempts that Maven repeats make a test flaky, a repaired test perhaps")
    func repeated() async throws {
        let folder = try TemporaryFolder()
        try folder.write(
            "a.xml",
            "<testsuite timestamp=\"1\"><testcase name=\"a\"><flakyFailure message=\"late\"/></testcase><tes"
                + "tcase name=\"b\"><failure/></testcase></testsuite>"
        )
        try folder.write("b.xml", "<testsuite timestamp=\"2\"><testcase name=\"b\"/></testsuite>")
        let findings = try await run(TestReportsTool(), in: folder).findings
        #expect(findings.map(\.rule) == ["test.flaky", "test.flaky"])
        #expect(findings.map(\.certainty) == [.measured, .possible])
    }

    @Test("broken coverage lines are passed by")
    func brokenLcov() throws {
        let text =
            "SF:a.c\nDA:x,1\nDA:-3,1\nDA:3\nDA:4,99999999999999999999\nDA:5,1\nFNDA:1\nFN:\nBRDA:1,0,0,-\nen"
            + "d_of_record\nDA:1,1\n"
        let files = try CoverageReport.lcov(Array(text.utf8), interrupt: Interrupt())
        #expect(files.map(\.runs) == [[5: 1]])
    }
}
