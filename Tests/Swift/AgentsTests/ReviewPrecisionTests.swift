import JSON
import LoopbackServer
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import CodeAgents

@Suite("Precision of test findings")
struct TestingPrecisionTests {
    @Test(
        "fluent and indirect assertions count",
        arguments: [
            ("src/test/java/ATest.java", "class ATest { @Test void a() { web.get().andExpect(ok()); } }"),
            ("src/test/java/ATest.java", "class ATest { @Test void a() { then(f()).isEqualTo(1); } }"),
            ("a.test.js", "test('a', t => { t.is(f(), 1); });"), ("a.test.js", "it('a', done => { f(done); });"),
            ("a.test.js", "it('a', () => { if (f()) throw new Bad(); });"),
            ("a_test.go", "package a\nfunc TestA(t *testing.T) { run(ctx, t, 1) }"),
            ("a_test.go", "package a\nfunc TestA(t *testing.T) { db.SkipIfDown(t) }"),
            ("a.test.js", "it('a', () => { that(f()).is.a('string'); });"),
            ("src/test/java/ATest.java", "class ATest {\n@Test void a() { a(1); }\nvoid a(int n) { assertOdd(n); }\n}"),
            ("tests/test_a.py", "def test_a():\n    mock.f.assert_called_once()"),
        ])
    func assertions(path: String, text: String) async throws {
        let evidence = try await examine(InventoryTool(), [path: text])
        #expect(evidence.findings.isEmpty && evidence.metric("tests") == 1)
    }

    @Test(
        "what is only named like a test is not counted",
        arguments: [
            ("tests/test_a.py", "def test_a():\n    def test():\n        return 1\n    assert test()"),
            ("tests/test_a.py", "@pytest.fixture\ndef test_app():\n    pass\ndef test_a():\n    assert f()"),
            (
                "tests/test_a.py",
                "class Fake:\n    def test_x(self): pass\nclass TestA:\n    def test_a(self): assert f()"
            ),
            ("a.test.js", "it('a', () => { test('x', 'y'); test.step('s', () => {}); expect(f()).toBe(1); });"),
            ("a_test.go", "package a\nfunc TestData(n int) {}\nfunc TestA(t *testing.T) { t.Fatal() }"),
        ])
    func named(path: String, text: String) async throws {
        let evidence = try await examine(InventoryTool(), [path: text])
        #expect(evidence.findings.isEmpty && evidence.metric("tests") == 1)
    }

    @Test(
        "the JavaScript framework comes from package.json",
        arguments: [
            (#"{"devDependencies": {"mocha": "1"}}"#, "Mocha"), (#"{"scripts": {"test": "nyc jasmine"}}"#, "Jasmine"),
            (#"{"devDependencies": {"jest": "1"}}"#, "Jest"), ("{}", "an unidentified JavaScript framework"),
        ])
    func frameworks(manifest: String, name: String) async throws {
        let files = ["package.json": manifest, "test/a.js": "it('a', () => { assert(f()); });"]
        #expect(try await examine(InventoryTool(), files).headline == "1 test in \(name)")
    }

    @Test("drafts use the project's framework")
    func mochaDraft() async throws {
        let files = ["package.json": #"{"devDependencies": {"mocha": "1"}}"#, "a.js": "export function f() {}\n"]
        let draft = try #require(try await examine(UntestedTool(), files).artifacts.first?.content)
        #expect(draft.contains("it.skip(") && draft.contains("from 'node:assert'") && !draft.contains("expect("))
    }

    @Test("tests in an unsupported language are unchecked, not missing")
    func unsupported() async throws {
        let evidence = try await examine(InventoryTool(), ["a.js": "f();", "spec/a_spec.rb": "it 'a' do\nend\n"])
        #expect(evidence.findings.isEmpty)
        #expect(evidence.uncheckedParts == ["tests and untested functions in Ruby (1 file)"])
    }

    @Test(
        "a test without an assertion is listed if it was meant to have one",
        arguments: [
            ("test_a():\n    pass", true), ("test_a():\n    print(f())", true), ("test_a():\n    total = f()", true),
            ("test_a():\n    f()\n    # assert g()", true), ("test_returns_sum():\n    f()", true),
            ("test_a():\n    f()\n    assert True", true), ("test_a():\n    f()", false),
            ("test_a():\n    f() == 3", true), ("test_a():\n    f(n=g())", false),
            ("test_does_not_raise():\n    total = f()", false),
        ])
    func intended(test: String, isListed: Bool) async throws {
        let evidence = try await examine(InventoryTool(), ["test_a.py": "def \(test)\n"])
        #expect(evidence.findings.map(\.severity) == [isListed ? .low : .info])
    }

    @Test(
        "a skip that is tracked, or of a test that is run on request, is informational",
        arguments: [("broken", .low), ("run manually", .info), ("https://bugs.example/1", .info)]
            as [(String, Severity)])
    func skipped(reason: String, severity: Severity) async throws {
        let text = "@pytest.mark.skip(reason='\(reason)')\ndef test_a():\n    assert f()\n"
        #expect(try await examine(InventoryTool(), ["test_a.py": text]).findings.map(\.severity) == [severity])
    }

    @Test("tests beside the target count without git, but those of another project do not")
    func siblingTests() async throws {
        let files = [
            "shop/src/a.py": "def f(): pass\n", "shop/tests/test_a.py": "def test_a():\n    assert f()\n",
            "blog/src/b.py": "def g(): pass\n",
        ]
        #expect(try await examine(InventoryTool(), files, target: "shop/src").findings.isEmpty)
        #expect(try await examine(InventoryTool(), files, target: "blog").findings.map(\.rule) == ["test.none"])
    }

    @Test("a function that tests can reach indirectly is not called untested")
    func reached() async throws {
        let logic = "\n    if a: b()\n    if c: d()"
        let files = [
            "a.py":
                "def outer():\n    inner()\ndef inner(): …\n@app.get('/')\ndef route(): …\ndef shown(): …\n"
                .replacing("…", with: logic) + "def lost(): \(logic)\ndef trivial(): pass\n",
            "page.html": "{{ shown() }}\n",
            "tests/test_a.py": "def test_a():\n    assert outer()\n",
        ]
        let findings = try await examine(UntestedTool(), files, includesInfo: false).findings
        #expect(findings.map(\.title) == ["lost is named by no test"])
    }

    @Test(
        "coverage reports are found beside the target, in every format",
        arguments: [
            ("coverage/lcov.info", "SF:src/a.go\nDA:1,1\nDA:2,0\nend_of_record\nSF:web/a.go\nDA:9,0\nend_of_record\n"),
            ("coverage.out", "mode: set\nx.org/m/src/a.go:1.1,1.9 1 1\nx.org/m/src/a.go:2.1,2.9 1 0\n"),
            (
                "target/site/jacoco/jacoco.xml",
                #"<!DOCTYPE report PUBLIC "-//JACOCO//DTD" "r.dtd"><report><package name="src"><sourcefile name="a.go">"#
                    + #"<line nr="1" ci="3"/><line nr="2" ci="0"/></sourcefile></package></report>"#
            ),
            (
                "clover.xml",
                #"<coverage generated="1"><file name="/ci/src/a.go"><line num="1" count="2"/><line num="2" count="0"/>"#
                    + "</file></coverage>"
            ),
        ])
    func coverage(path: String, report: String) async throws {
        var files = ["go.mod": "module x.org/m\n", "src/a.go": "package a\nvar b = 1\n"]
        #expect(try await examine(UncoveredTool(), files, target: "src").uncheckedParts.count == 1)
        files[path] = report
        let evidence = try await examine(UncoveredTool(), files, target: "src")
        #expect(evidence.metric("line_coverage") == 50 && evidence.uncheckedParts.isEmpty)
    }
}

@Suite("Precision of documentation findings")
struct DocumentationPrecisionTests {
    @Test(
        "links and commands that work from the project's root are not broken",
        arguments: [
            ("README.md", "[a](/docs/a.md)", 0), ("docs/README.md", "[a](/docs/a.md)", 0),
            ("README.md", "[a](/docs/b.md)", 1), (".github/TEMPLATE.md", "[a](docs/a.md)", 0),
            ("docs/README.md", "```sh\n./ops/run.sh\n```", 0), ("docs/README.md", "```sh\n./ops/gone.sh\n```", 1),
            ("README.md", "```sh\ncd ops\n```\n\n```sh\nsh lib/x.sh\n```", 0),
            ("docs/tutorial.md", "```sh\npython app.py\nnpm run dev\n```", 0), ("CHANGELOG.md", "[a](old.md)", 0),
            ("site/a.md", "[a](../route/)", 0), ("site/a.md", "[a](gone.md)", 1),
            ("README.md", "[a](manual/a.md)", 0), ("README.md", "```sh\n> find .\nops/gone.py\n```", 0),
            ("site/a.md", "=== \"Java\"\n\n    ```java\n    f();\n    ```\n\nMore.", 0),
            ("README.md", "<h1 align=\"center\">Shop</h1>\n\n[a](#shop)", 0), ("README.md", "![a](IMG_URL/a.png)", 0),
            (".github/PULL_REQUEST_TEMPLATE.md", "[a](gone.md)", 0), (".github/SECURITY.md", "[a](gone.md)", 1),
            ("README.md", "[a](a.md) [b](b.md) [a](a.md)", 2), ("README.md", "[a](a) [b](b) [c](c) [d](d)", 1),
            ("README.md", "```sh\ngit clone x\nwget https://x.example/get.sh\n./get.sh\n```", 0),
            ("README.md", "> ```log\n> text\n\nMore.", 0),
        ])
    func roots(path: String, text: String, count: Int) async throws {
        var files = [
            "shop/package.json": "{}", "shop/docs/a.md": "# A\n", "shop/ops/run.sh": "", "shop/ops/lib/x.sh": "",
            "shop/site/_config.yml": "", "shop/.gitattributes": "/manual export-ignore\n",
        ]
        files["shop/\(path)"] = text + "\n"
        #expect(try await examine(MarkdownTool(), files, target: "shop", includesInfo: false).findings.count == count)
    }

    @Test("following links is shown in the report, and can be switched off")
    func webLinks() async throws {
        let server = try LoopbackServer { connection, _ in
            try connection.respond(404)
            return .keep
        }
        defer { server.stop() }
        let folder = try TemporaryFolder()
        try folder.write("README.md", "[a](\(server.url("/gone")))\n")
        let off = try await run(WebLinksTool(), ["target": ".", "follow_links": false], in: folder)
        #expect(off.findings.isEmpty && off.uncheckedParts == ["1 link to web pages (follow_links is false)"])
        #expect(server.accepted == 0)
        let on = try await run(WebLinksTool(), in: folder)
        #expect(on.tables.first?.rows == [[server.url("/gone"), "README.md:1", "404"]])
        #expect(on.notes.first?.contains("127.0.0.1") == true)
    }

    @Test("only a symbol that the documents mention needs a comment, unless it is internal, a hook or an overload")
    func missing() async throws {
        let body = String(repeating: "\n    f();", count: 6)
        let files = [
            "internal/a/a.go": "package a\nfunc HiddenOne() {\(body)}\n",
            "b/b.go": "package b\nfunc ShownOne() {\(body)}\nfunc ShortOne() {}\nfunc OtherOne() {\(body)}\n"
                + "// Known is documented.\nfunc Known() {}\n",
            "README.md": "Call HiddenOne, ShownOne, ShortOne, get_page or E.runAll with RunMode.\n",
            "c.py": "@app.get('/')\ndef get_page():\(body)", "src/main.rs": "pub struct RunMode;\n",
            "d.rb": "def f; end\n",
            "E.java":
                "/** E. */\npublic class E {\n/** Runs. */\npublic void runAll() {}\npublic void runAll(int n) {\(body)}\n}\n",
        ]
        let evidence = try await examine(CoverageTool(), files, includesInfo: false)
        #expect(evidence.findings.map(\.title) == ["ShownOne has no documentation"])
        #expect(evidence.uncheckedParts == ["doc comments in Ruby (1 file)"])
    }
}
