import JSON
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import CodeAgents

/// Runs a tool over some files, listing informational findings unless told otherwise.
func examine(
    _ tool: any Tool, _ files: [String: String], target: String = ".", includesInfo: Bool = true,
    limits: Limits = Limits()
) async throws -> Evidence {
    let folder = try TemporaryFolder()
    for (path, text) in files { try folder.write(path, text) }
    return try await run(
        tool, ["target": .string(target), "include_info": .bool(includesInfo)], in: folder, limits: limits)
}

@Suite("Precision of code and security findings")
struct CodePrecisionTests {
    private static let queries: [(String, String, Severity?)] = [
        ("a.cs", "const string Name = \"T\";\nvoid F() { Run($\"SELECT a FROM {Name} WHERE b = @b\"); }", nil),
        ("a.cs", "void F(string b) { Run($\"SELECT a FROM {Name} WHERE b = '{b}'\"); }", .medium),
        ("a.cs", "void F(string b) { Run($\"SELECT a FROM t WHERE b = '{b}'\"); }", .high),
        ("a.cs", "void F(string b) { db.FromSqlInterpolated($\"SELECT a FROM t WHERE b = {b}\"); }", nil),
        ("a.go", "const (\n\ttable = \"t\"\n)\nfunc f() { q(\"SELECT a FROM \" + table + \" WHERE b = ?\") }", nil),
        ("a.go", "func f(c C) { q(`DELETE FROM \"` + c.Table + `\" WHERE b = $1`) }", .info),
        ("a.go", "func f(n int) { q(fmt.Sprintf(\"SELECT a FROM t WHERE b = %d\", n)) }", nil),
        ("a.py", "def f(ids):\n    m = ','.join('?' * len(ids))\n    q(f'SELECT a FROM t WHERE b IN ({m})')", nil),
        ("a.py", "def f(b):\n    q(f'SELECT a FROM t WHERE b = {quote(b)}')", nil),
        ("a.py", "def f(b):\n    if not b:\n        b = 'x'\n    q(f\"SELECT a FROM t WHERE b = '{b}'\")", .high),
        ("a.py", "def f():\n    b = 'x'\ndef g(b):\n    q('SELECT a FROM t WHERE b = %s' % b)", .high),
        ("a.py", "def f():\n    o = request.args['o']\n    q('SELECT a FROM t ORDER BY ' + o)", .high),
        ("a.py", "def f(b):\n    q('SELECT a FROM t '\n      'WHERE b = {}'.format(b))", .high),
        ("a.go", "func f(c C) { q(\"SELECT a FROM t WHERE b = '\" + c.config.Name + \"'\") }", nil),
        ("a.ts", "const rows = await sql`SELECT a FROM t WHERE b = ${b}`;", nil),
        ("a.js", "function f(sqlAge) { q('SELECT a FROM t WHERE b < ' + sqlAge); }", .info),
        ("a.js", "function f(sqlAge) { q(`SELECT a FROM t WHERE b < '${sqlAge}'`); }", .high),
        ("a.py", "def f(b):\n    b = escape(b)\n    q(f\"SELECT a FROM t WHERE b = '{b}'\")", nil),
        ("a.py", "def f(b):\n    b = b.strip()\n    q(f\"SELECT a FROM t WHERE b = '{b}'\")", .high),
        (
            "a.py", "def f(b):\n    if c:\n        b = 'x'\n    else:\n        q(f\"SELECT a FROM t WHERE b = '{b}'\")",
            .high
        ),
        ("a.php", "<?php q(\"UPDATE t SET a = '\" . Token::make() . \"'\");", .medium),
        ("a.js", "function f(tableName) { q(`SELECT a FROM catalog WHERE name = '${tableName}'`); }", .info),
        ("a.php", "<?php q('SELECT a FROM t WHERE b = ' . $_GET['b']);", .high),
    ]

    private static let calls: [(String, String, Severity?)] = [
        ("a.py", "def f(c):\n    os.system(c)", .medium), ("a.py", "def f(c):\n    os.system('ls ' + c)", .high),
        ("a.py", "def f(d):\n    c = f'ls {d}'\n    subprocess.run(c, shell=True)", .high),
        ("a.py", "def f(d):\n    os.system('ls ' + shlex.quote(d))", nil),
        ("a.py", "subprocess.run('ls | wc', shell=True)", nil), ("scripts/a.py", "os.system('ls ' + d)", .info),
        ("a.py", "exec(compile(text, name, 'exec'), scope)", .info), ("a.py", "eval(text)  # noqa: S307", .info),
        ("a.py", "pickle.loads(data)", .medium), ("a.py", "pickle.loads(request.data)", .high),
        ("a.py", "def load(verify=False): pass", nil), ("a.py", "yaml.load(f, Loader=OwnLoader)", nil),
        ("a.py", "hashlib.md5(body)", .info), ("a.py", "hashlib.md5(password)", .medium),
        ("a.js", "e.innerHTML = '';", nil), ("a.js", "e.innerHTML = '<b>' + name + '</b>';", .medium),
        ("a.js", "new Function('return this')();", nil), ("a.js", "exec('PRAGMA ' + name);", nil),
        ("a.go", "func f(o O) { if o.Insecure { c = &tls.Config{InsecureSkipVerify: true} } }", .info),
        ("a.go", "func f() { exec.Command(\"sh\", \"-c\", \"ls\") }", nil),
        ("a.c", "void f(char *a, int n) { sprintf(a, \"%d\", n); }", .info),
        ("a.c", "void f(char *s) { char *a = malloc(strlen(s) + 1); strcpy(a, s); }", .info),
        ("a.c", "int main(int n, char **argv) { strcpy(a, argv[1]); }", .high),
        ("a.c", "void f(void) { printf(ok ? \"yes\" : \"no\"); printf(format, n); }", nil),
        ("A.java", "Cipher.getInstance(\"RSA/ECB/OAEPPadding\"); pem.readObject();", nil),
        ("a.rb", "warn <<~TEXT\n  Run `bundle #{name}` and eval(it).\nTEXT\n", nil),
        ("a.php", "<?php unserialize($a, ['allowed_classes' => false]);", nil),
        ("a.rs", "#[cfg(test)]\nmod tests { fn f() { c.danger_accept_invalid_certs(true); } }", .info),
        ("a.swift", "let a = try !f()", nil), ("a.sh", "curl -s https://x.example | python3 read.py", nil),
        ("a.py", "def put(f, v):\n    pickle.dump(v, f)\ndef get(path):\n    pickle.load(open(path))", .info),
        ("a.go", "func f() { c := dial(&tls.Config{InsecureSkipVerify: true}); show(c.PeerCertificates) }", .info),
        ("a.py", "def f(self):\n    os.system('ls ' + self.directory)", .medium),
        ("a.js", "e.innerHTML = icon || 'none';", .info),
        ("a.py", "def f():\n    fd, p = tempfile.mkstemp()\n    _g(p)\ndef _g(p):\n    os.system(f'gzip {p}')", nil),
        ("a.py", "def f(x):\n    fd, p = tempfile.mkstemp(suffix=x)\n    os.system(f'gzip {p}')", .high),
        ("a.py", "def f(x):\n    _g('a')\n    _g(p=x)\ndef _g(p):\n    os.system(f'gzip {p}')", .high),
        ("a.py", "def f():\n    _g('a')\n    run(_g)\ndef _g(p):\n    os.system(f'gzip {p}')", .high),
        ("a.py", "def f():\n    g('a')\ndef g(p):\n    os.system(f'gzip {p}')", .high),
        ("a.py", "def f():\n    with tempfile.NamedTemporaryFile() as t:\n        os.system(f'gzip {t.name}')", nil),
        ("a.py", "def f():\n    p = os.path.join(tempfile.mkdtemp(), 'a')\n    os.system('gzip ' + p)", nil),
        ("a.py", "app.run(host='0.0.0.0', debug=True)", .high),
        ("a.js", "function f(e, h, t) { e.innerHTML = '<b>' + h.slice(0, t.length) + '</b>'; }", .medium),
        ("a.js", "function f(e, h) { e.innerHTML = '<b>' + h[h.length - 1] + '</b>'; }", .medium),
        ("a.js", "function f(e, h) { e.innerHTML = '<b>' + h.slice(1).length + '</b>'; }", nil),
        ("a.swift", "func f(k: Kind) { q(\"SELECT a FROM t WHERE b = '\\(k.rawValue)' AND c = '\\(Self.c)'\") }", nil),
        ("app/cli.py", "def f(c):\n    os.system('ls ' + c)", .medium),
        ("a.sh", "curl -s https://x.example | python3 -m json.tool", nil),
    ]

    @Test("a construct is rated by the data that reaches it", arguments: queries + calls)
    func rated(path: String, code: String, severity: Severity?) async throws {
        let findings = try await examine(DangerousCallsTool(), [path: code]).findings
        #expect(findings.map(\.severity) == [severity].compactMap(\.self))
    }

    @Test("what an outsider can reach comes first, and one cause takes one place at the top")
    func ranking() async throws {
        let files = [
            "a.py": "def f(p):\n    os.system('a ' + p)\n    os.system('b ' + p)\n    return pickle.loads(p)",
            "b.py": "def f():\n    return eval(request.args['x'])",
        ]
        let ranked = Finding.ranked(try await examine(DangerousCallsTool(), files).findings)
        #expect(ranked.map(\.location.description) == ["b.py:2", "a.py:2", "a.py:4", "a.py:3"])
    }

    @Test(
        "a route's parameter is request data, unless the framework converts it",
        arguments: [
            ("a.py", "@app.route('/run/<name>')\ndef f(name):\n    os.system('ls ' + name)", true),
            ("a.py", "@b.get(\n    '/<path:name>',\n)\n@cached\ndef f(name):\n    os.system('ls ' + name)", true),
            ("a.py", "@app.get('/run/{name}')\nasync def f(name: str):\n    os.system('ls ' + name)", true),
            ("a.py", "@app.get('/run/{name}')\ndef f(name: int):\n    os.system(f'ls {name}')", false),
            ("a.py", "@app.route('/run/<int:name>')\ndef f(name):\n    os.system(f'ls {name}')", false),
            ("a.py", "@app.route('/<name>')\ndef f(name): pass\ndef g(name):\n    os.system('ls ' + name)", false),
            (
                "A.java",
                "class A {\n  @GetMapping(\"/run\")\n  void f(@RequestParam String name) {\n"
                    + "    Runtime.getRuntime().exec(\"ls \" + name);\n  }\n}", true
            ),
        ] as [(String, String, Bool)])
    func routeParameter(path: String, code: String, isReachable: Bool) async throws {
        #expect(try await examine(DangerousCallsTool(), [path: code]).findings.map(\.isReachable) == [isReachable])
    }

    @Test("informational findings are counted, and listed for small targets or on request")
    func informational() async throws {
        let folder = try TemporaryFolder()
        try folder.write("a.py", "# TODO one\n# FIXME leaks\n")
        var limits = Limits()
        limits.code.smallTargetFiles = 1
        #expect(try await run(MarkersTool(), in: folder, limits: limits).findings.count == 2)
        try folder.write("b.py", "# FIXME rename\n")
        let large = try await run(MarkersTool(), in: folder, limits: limits)
        #expect(large.findings.map(\.rule) == ["marker.fixme"] && large.metric("todo_comments") == 1)
        #expect(large.notes.first?.contains("include_info: 2 informational findings") == true)
        let all = try await run(MarkersTool(), ["target": ".", "include_info": true], in: folder, limits: limits)
        #expect(all.findings.count == 3 && all.notes.isEmpty)
    }

    @Test("beyond the limit on findings the most severe are kept and the others counted")
    func bounded() async throws {
        var limits = Limits()
        limits.findingsPerTool = 2
        let text = String(repeating: "# TODO\n", count: 20)
        let evidence = try await examine(MarkersTool(), ["a.py": "\(text)# FIXME\n\(text)"], limits: limits)
        #expect(evidence.findings.map(\.severity) == [.low, .info] && evidence.omitted == [.info: 39])
    }

    private static let random = "q7Rv" + "X2mKp9Lw" + "Zt4Bn8Hc"
    private static let header = "-----BEGIN PRIVATE" + " KEY-----"

    @Test("the overview does not present a suppressed finding as a problem")
    func suppressedHeadline() async throws {
        for (comment, isSuppressed) in [("", false), ("  # amas:ignore", true)] {
            let files = ["a.py": "password = '\(Self.random)'\(comment)\neval(input())\(comment)\n"]
            let secrets = try await examine(SecretsTool(), files).headline
            #expect(secrets.hasPrefix(isSuppressed ? "no credentials" : "1 credential"), "\(secrets)")
            let calls = try await examine(DangerousCallsTool(), files).headline
            #expect(calls.contains("(1 informational or suppressed)") == isSuppressed, "\(calls)")
        }
    }

    @Test(
        "credentials are told from samples, defaults and parsers",
        arguments: [
            ("a.py", "if text.startswith('\(header)'): pass", nil), ("key.pem", "\(header)\nMIIEvQ\n", .critical),
            ("tests/key.pem", "\(header)\nMIIEvQ\n", .info), ("docs/a.rst", "api_key = '\(random)'", .info),
            ("a.py", "def f():\n    \"\"\"Use api_key='\(random)'.\"\"\"", .info),
            ("tests/a.py", "t = 'glpat-" + "\(random)'", .critical),
            ("a.py", "u = 'amqp://app:\(random)@localhost/'", nil),
            ("a.py", "u = 'amqp://app:$PW_1@mq.corp.net/'", nil),
            ("a.py", "u = 'amqp://app:\(random)@mq.corp.net/'", .high),
            ("a.py", "u = 'sms://Account:AuthToken@Sender'", nil),
            ("servertest/key.pem", "\(header)\nMIIEvQ\n", .info), ("t/unit/key.pem", "\(header)\nMIIEvQ\n", .info),
            ("a.py", "SAMPLE_KEY = '''\n\(header)\nMIIEvQ\n'''", .info),
            ("a.rb", "help <<~MD\n  api_key: '\(random)'\n  MD\n", .info),
            ("a.ini", "a = AccountKey=" + "Eby8vdM02xNOcqFl\(random)\(random)\(random)\(random)", nil),
            ("a.yaml", "url: redis://default:shopfront@cache:6379", .info),
            ("a.yaml", "url: redis://default:shopfront@cache.corp.net", .high),
            ("a.yaml", "# token: \(random)", .low),
            ("a.yaml", "token: https://login.corp.net/oauth2/v1", nil),
            ("a.json", "{\"password\": \"Contraseña\"}", nil),
            ("a.yaml", "a: ${DB_PASSWORD:?Variable not set}", nil), ("a.ini", "PublicKeyToken=\(random)", nil),
        ] as [(String, String, Severity?)])
    func secrets(path: String, text: String, severity: Severity?) async throws {
        let findings = try await examine(SecretsTool(), [path: text, "main.py": "x = 1\n"]).findings
        #expect(findings.map(\.severity) == [severity].compactMap(\.self))
    }

    @Test(
        "an open version matters only in an application without a lock file",
        arguments: [
            (["web/package.json": #"{"dependencies": {"a": "*"}}"#], [.medium]),
            (["web/package.json": #"{"dependencies": {"a": "*"}}"#, "yarn.lock": "# lock\n"], []),
            (["web/package.json": #"{"peerDependencies": {"a": "*"}}"#], []),
            (["web/pyproject.toml": "project.dependencies = ['a>=1']\n"], [.info]),
            (["web/pyproject.toml": "project.dependencies = ['a>=1']\n", "web/uv.lock": "version = 1\n"], []),
        ] as [([String: String], [Severity])])
    func unpinned(files: [String: String], severities: [Severity]) async throws {
        #expect(try await examine(DependenciesTool(), files, target: "web").findings.map(\.severity) == severities)
    }

    @Test("TOML is read in all its spellings")
    func toml() throws {
        let cargo = """
            [dependencies]
            a.workspace = true
            "b" = { features = [
              "x=y",
            ], version = '1.2' }
            c = { package = "d", version = "=3.0.0" }
            [target.'cfg(unix)'.dependencies]
            e = "0.2"
            [package.metadata.dependencies]
            f = "*"
            g = [1979-05-27, 1979-05-27 07:32:00.5+01:00, 07:32:00, 1e-3, -inf, 0xF_F, '''it's''', "\\""] # ]
            """
        let found = try Manifest.dependencies(in: file("Cargo.toml", cargo), interrupt: Interrupt())
        #expect(
            found.map { "\($0.line) \($0.name) \($0.pin)" } == ["2 a exact", "3 b range", "6 d exact", "8 e range"])
    }

    @Test(
        "a manifest with a syntax error is named as unchecked",
        arguments: [
            "[{{ name }}]\n", "[tool.{{ name }}]\n", "[\n", "[[\n", "a = [1,,]\n", "a = {=}\n", "= 1\n", "a = \u{1}",
            "a = [}]\n", "a = [1, }\n", "a = 1979-05-27T\n", "a = 1979-05-27T07:x\n", "\u{E9} = 1\n", "a = 1 \u{E9}\n",
            String(repeating: "a.", count: 500) + "a = 1\n", "a = " + String(repeating: "[", count: 500),
        ])
    func invalidTOML(text: String) async throws {
        let evidence = try await examine(DependenciesTool(), ["pyproject.toml": text])
        #expect(evidence.uncheckedParts.first?.contains("is not valid TOML") == true)
    }

    @Test("a flat switch is not a complex function, and a function gets one finding")
    func functions() async throws {
        let arms = (0..<40).map { "case \($0): return \($0);\n" }.joined()
        let branches = (0..<120).map { "if (a == \($0)) g();\n" }.joined()
        let files = [
            "a.c": "int flat(int a) { switch (a) {\n\(arms)} }\nvoid deep(int a) {\n\(branches)}\n", "a.rb": "x\n",
        ]
        let evidence = try await examine(FunctionsTool(), files, includesInfo: false)
        #expect(evidence.findings.map(\.title) == ["deep has a complexity of 121"])
        #expect(evidence.uncheckedParts == ["function length and complexity in Ruby (1 file)"])
    }

    @Test("files beyond the duplication index are still compared with those in it")
    func duplicationIndex() async throws {
        func code(_ name: String) -> String { (0..<30).map { "if (\(name)\($0) > b) { call\($0)(a, b); }\n" }.joined() }
        let files = ["a.js": code("x"), "b.js": code("y"), "c.js": code("x"), "d.js": code("y")]
        #expect(try await examine(DuplicationTool(), files, includesInfo: false).findings.count == 2)
        var limits = Limits()
        limits.code.duplicateIndexTokens = 600
        let bounded = try await examine(DuplicationTool(), files, limits: limits)
        #expect(bounded.findings.map(\.location.path) == ["c.js"])
        #expect(bounded.uncheckedParts == ["duplication among 3 files beyond the size of the index"])
    }
}
