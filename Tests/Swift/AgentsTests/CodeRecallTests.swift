import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import CodeAgents

@Suite("Recall of the security, testing and documentation tools")
struct CodeRecallTests {
    private static let markup: [(String, String, Severity?)] = [
        ("a.js", "e.innerHTML += '<b>' + location.hash + '</b>';", .high),
        ("a.js", "e.outerHTML = `<b>${name}</b>`;", .medium),
        ("a.js", "e.insertAdjacentHTML('beforeend', '<li>' + name);", .medium),
        ("a.js", "e.insertAdjacentHTML(place, '<hr>'); e.innerHTML += '<br>'; $(e).html();", nil),
        ("a.js", "$('#a').html(document.referrer);", .high),
        ("a.js", "function f(req, res) {\n  const { q } = req.query;\n  res.send(`<h1>${q}</h1>`);\n}", .medium),
        ("a.js", "send(html`<h1>${req.query.q}</h1>`);", nil),
        ("a.py", "def f():\n    q = request.args['q']\n    return f'<p>{q}</p>'", .medium),
        ("a.py", "def f():\n    return '<p>{}</p>'.format(request.args['q'])", .medium),
        ("a.py", "def f():\n    return '<p>%s</p>' % escape(request.args['q'])", nil),
        ("a.go", "func f() { fmt.Fprintf(w, \"<p>%s</p>\", r.FormValue(\"q\")) }", .medium),
        ("a.php", "<?php echo '<p>' . $_GET['q'];", .medium),
        ("a.php", "<?php echo '<p>' . htmlspecialchars($_GET['q']);", nil),
    ]

    @Test("HTML that is built from input is reported once", arguments: markup)
    func html(path: String, text: String, severity: Severity?) async throws {
        let findings = try await examine(DangerousCallsTool(), [path: text]).findings
        #expect(findings.map(\.severity) == [severity].compactMap { $0 })
    }

    @Test("flaws without a rule are named, and do not make the result partial")
    func scope() async throws {
        let evidence = try await examine(DangerousCallsTool(), ["a.py": "open(request.args['name'])"])
        #expect(evidence.notes.contains { $0.contains("not checked for path traversal") })
        #expect(evidence.uncheckedParts.isEmpty)
    }

    private static let macro = "macro_rules! t { ($n:ident, $v:expr) => { #[test] fn $n() { assert!($v); } }; }"
    private static let tests: [([String: String], Double)] = [
        (["a.rs": "#[fixture] fn f() {}\n#[rstest]\n#[case(1)] fn a(#[case] n: u8) { assert!(n > 0); }"], 1),
        (["a.rs": "#[test_case(1 => 2)] fn a(n: u8) -> u8 { f(n) }\n#[quickcheck] fn b() -> bool { g() }"], 2),
        (["a.rs": "t!(a, f()); t!(b, g()); t! { c: 1, d: 2, }", "macros.rs": macro], 4),
        (["a_test.go": "func (s *S) TestA() { s.True(f()) }\nvar _ = It(\"b\", func() { Expect(f()) })"], 2),
        (["it/A.java": "import junit.framework.*; class A extends TestCase { public void testA() { fail(); } }"], 1),
        (["checks/a.py": "class A(unittest.TestCase):\n    def test_a(self):\n        assert f()"], 1),
        (["tests_unit/a.ts": "Deno.test('a', () => { assert(f()) }); it.skipIf(c)('b', () => { assert(f()) })"], 2),
    ]

    @Test("tests are counted whatever declares them and wherever they are", arguments: tests)
    func inventory(files: [String: String], count: Double) async throws {
        let evidence = try await examine(InventoryTool(), files)
        #expect(evidence.metric("tests") == count)
        #expect(evidence.findings.isEmpty)
    }

    @Test(
        "an anchor must have the heading's punctuation, unless a site generator may change it",
        arguments: [
            ("max_size", "max_size", false), ("max_size", "max-size", true), ("Set up", "set_up", true),
            ("Set up", "setup", true), ("Node.js", "nodejs", false), ("Node.js", "node-js", true),
            ("Node.js", "node.js", true), ("A & B", "a--b", false), ("GET /a/{id}", "get-aid", false),
            ("A\n## A", "a_1", false), ("<a id='a.b'></a>C", "a.b", false), ("C {#a_b}", "a_b", false),
        ], ["LICENSE", "mkdocs.yml", "docs/conf.py"])
    func anchors(link: (heading: String, fragment: String, isDead: Bool), marker: String) async throws {
        let files = ["docs/a.md": "## \(link.heading)\n\n[a](#\(link.fragment))\n", marker: "a\n"]
        let rules = try await examine(MarkdownTool(), files).findings.map(\.rule)
        #expect(rules == (link.isDead && marker != "docs/conf.py" ? ["markdown.dead-anchor"] : []))
    }
}
