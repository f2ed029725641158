import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import CodeAgents

@Suite("Markdown documents")
struct MarkdownTests {
    @Test("anchors are those of headings, numbers behind repeated ones, and names in tags")
    func anchors() {
        let text = """
            ---
            title: Not a heading
            ---
            # What's *new* in `v1.2`?
            ## Setup
            ## Setup
            <a name="old-name"></a>
            ## 🚀 Über uns {#about}
            """
        #expect(
            MarkdownDocument(Array(text.utf8)).anchors == [
                "whats-new-in-v12", "setup", "setup-1", "old-name", "about", "über-uns",
            ])
    }

    @Test(
        "links of every kind are judged as a reader meets them",
        arguments: [
            ("docs/guide.md", nil), ("docs/guide.md#first-steps", nil), ("docs/guide.md#First%20Steps", nil),
            ("docs", nil),
            ("docs/no%20guide.md", "markdown.dead-link"), ("docs/guide.md#last", "markdown.dead-anchor"),
            ("/docs/guide.md", nil),
            ("/guide.md", "markdown.dead-link"), ("https://example.org/x", nil), ("mailto:a@example.org", nil),
            ("../../issues", nil),
            ("../outside.md", nil), ("docs/guide.md?plain=1#L3", nil), ("#top", nil),
            ("#nowhere", "markdown.dead-anchor"),
            ("{{ site.url }}", nil), ("./docs/../docs/guide.md", nil), ("docs/guide.html", "markdown.dead-link"),
        ] as [(String, String?)])
    func links(destination: String, rule: String?) async throws {
        let folder = try TemporaryFolder()
        try folder.write("README.md", "# A\n\n[link](<\(destination)>) and ![image]( <\(destination)> )\n")
        try folder.write("docs/guide.md", "# Guide\n\n## First steps\n")
        let found = try await run(MarkdownTool(), in: folder)
        #expect(Set(found.findings.map(\.rule)) == Set([rule].compactMap { $0 }))
        #expect(found.findings.count == (rule == nil ? 0 : 2))
    }

    @Test("links of a documentation site may leave out or change the ending")
    func siteLinks() async throws {
        let folder = try TemporaryFolder()
        try folder.write("docs/a.md", "[b](b) [b](b.html) [c](./c/) [gone](d) [site](/img/logo.png)\n")
        try folder.write("docs/b.md", "# B\n")
        try folder.write("docs/c/index.md", "# C\n")
        #expect(try await run(MarkdownTool(), in: folder).findings.map(\.evidence).map { $0.prefix(4) } == ["d in"])
    }

    @Test("commands are split as a shell does")
    func commands() {
        let script = """
            # setup
            export A=1; cd app && ./run.sh "a b" 'c;d' \\
              --last  # comment
            cat <<'EOF' > out.txt
            not a command
            EOF
            make | tee log
            """
        #expect(
            ShellCommand.all(in: script) == [
                ShellCommand(words: ["export", "A=1"], line: 2), ShellCommand(words: ["cd", "app"], line: 2),
                ShellCommand(words: ["./run.sh", "a b", "c;d", "--last"], line: 2),
                ShellCommand(words: ["cat", "<", "<", "EOF", ">", "out.txt"], line: 4),
                ShellCommand(words: ["make"], line: 7),
                ShellCommand(words: ["tee", "log"], line: 7),
            ])
        #expect(ShellCommand.all(in: "$ ls\nREADME.md\n$ pwd\n/home").map(\.words) == [["ls"], ["pwd"]])
    }

    @Test("commands are believed where they make what they use, or go where nobody can look")
    func plausibleCommands() async throws {
        let folder = try TemporaryFolder()
        try folder.write(
            "README.md",
            """
            # Tool

            ```sh
            git clone https://example.org/tool.git
            cd tool
            cp .env.example .env && ./configure.sh
            make && ./tool --help
            python3 -m venv .venv && . .venv/bin/activate
            curl -o get.sh https://example.org/get.sh && sh get.sh
            cd ~/elsewhere && ./unknown.sh
            ```

            ```console
            $ docker compose -f deploy/compose.yaml up
            $ pip install -r needs.txt
            $ cd web && npm run build
            ```
            """)
        try folder.write("configure.sh", "")
        try folder.write(".env.example", "")
        try folder.write("web/package.json", #"{"scripts": {"build": "x"}}"#)
        let found = try await run(MarkdownTool(), in: folder).findings
        #expect(found.map(\.location.line) == [14, 15])
        #expect(found.first?.title.hasSuffix("no file deploy/compose.yaml") == true)
    }

    @Test("a document above the limit is counted, one at the limit is read")
    func limit() async throws {
        let folder = try TemporaryFolder()
        try folder.write("a.md", "[x](gone.md)")
        var limits = Limits()
        limits.code.markdownBytes = 12
        #expect(try await run(MarkdownTool(), in: folder, limits: limits).findings.count == 1)
        limits.code.markdownBytes = 11
        let cut = try await run(MarkdownTool(), in: folder, limits: limits)
        #expect(cut.findings.isEmpty && cut.coverage == Coverage(examined: 0, seen: 12))
        #expect(cut.uncheckedParts == ["1 Markdown document above the size limit"])
    }

    @Test("the longest document of nothing but openings is read in good time", .timeLimit(.minutes(1)))
    func openings() {
        for piece in ["[", "![](", "> ", "`", "- ", "<a ", "*a_", "[a](<b"] {
            let text = String(repeating: piece, count: Limits().code.markdownBytes / piece.utf8.count)
            _ = MarkdownDocument(Array(text.utf8))
        }
    }
}

@Suite("Changelog and modules")
struct ChangelogTests {
    @Test(
        "commits are grouped by the version that first had them, merges included, and by kind of change",
        .enabled(if: ToolProgram.git != nil))
    func changelog() async throws {
        let folder = try TemporaryFolder()
        try DocumentationAgentTests.shell(
            """
            git init -q -b main . && echo a > a.txt && commit 'Add the parser'
            git checkout -q -b side && commit 'feat(web): show totals (#7)'
            git checkout -q main && commit 'Fix a crash on empty input.' && git tag v1.0.0
            export GIT_AUTHOR_DATE='2026-03-20 10:00:00 +0000' GIT_COMMITTER_DATE='2026-03-20 10:00:00 +0000'
            git merge -q --no-ff -m 'Merge side' side && git tag v1.1.0
            day=21; commit 'refactor!: drop the old format' && commit 'test: more cases' && commit 'Remove the cache'
            commit 'Speed up sorting' && commit 'Revert "Speed up sorting"' 
            commit 'Use <script> and token=\("ghp_" + "Q3EGRZ7WPN5KTVB2" + "xY8kLm4cD9fHs6JqUt1a")'
            """, in: folder)
        let evidence = try await run(ChangelogTool(), in: folder)
        #expect(
            evidence.artifacts.first?.content == """
                # Changelog

                ## [Unreleased]

                ### Changed

                - Use &lt;script&gt; and token=\\[40 characters masked\\]
                - **Breaking:** Drop the old format

                ### Removed

                - Remove the cache

                1 more change to tests, documentation and tools.

                ## [1.1.0] - 2026-03-20

                ### Added

                - Web: show totals (#7)

                ## [1.0.0] - 2026-03-04

                ### Added

                - Add the parser

                ### Fixed

                - Fix a crash on empty input

                """)
        #expect(evidence.metric("versions") == 2)
        var limits = Limits()
        limits.code.changelogBytes = 400
        let short = try #require(try await run(ChangelogTool(), in: folder, limits: limits).artifacts.first?.content)
        #expect(short.utf8.count <= 400 && short.hasSuffix("1 older version had no room here.\n"))
    }

    @Test("imports become a diagram, a circle is named, files inside modules count for them")
    func modules() async throws {
        let folder = try TemporaryFolder()
        try folder.write("Sources/App/main.swift", "import Store\nimport struct Wire.Frame\nimport Glibc\n")
        try folder.write("Sources/Store/Store.swift", "public import Wire\n")
        try folder.write("Sources/Wire/Frame.swift", "\n")
        let swift = try await run(ModulesTool(), in: folder)
        #expect(
            swift.artifacts.first?.content == """
                flowchart TD
                    a0["App"]
                    a1["Store"]
                    a2["Wire"]
                    a0 --> a1
                    a0 --> a2
                    a1 --> a2

                """)
        #expect(swift.headline == "3 modules with 3 imports between them, no import cycles")
        let web = try TemporaryFolder()
        try web.write("src/a.ts", "import { b } from './b';\n")
        try web.write("src/b/index.ts", "export * from '../a'; const c = require('left-pad');\n")
        #expect(
            try await run(ModulesTool(), in: web).headline
                == "2 modules with 2 imports between them; in an import cycle: a, b"
        )
    }

    @Test("modules are told by the rules of each language")
    func languages() {
        func graph(_ language: Language, _ files: [(String, String)]) -> [String] {
            let reader = ModuleReader(language: language, tree: files.map { file($0.0, $0.1) })
            let graph = ModuleGraph(reader.files.compactMap(reader.module))
            return graph.edges.map { "\(graph.nodes[$0.from].name) > \(graph.nodes[$0.to].name)" }
        }
        #expect(
            graph(
                .python,
                [
                    ("src/app/__init__.py", ""),
                    ("src/app/a.py", "from . import b\nfrom .c import (\n  x,\n)\nimport os, app.b as y\n"),
                    ("src/app/b.py", ""), ("src/app/c.py", "from app import b\n"),
                ]) == ["a > b", "a > c", "c > b"])
        #expect(
            graph(
                .go,
                [
                    ("go.mod", "module example.org/app\n"),
                    ("cmd/main.go", "package main\nimport (\n\t\"fmt\"\n\ts \"example.org/app/store\"\n)\n"),
                    ("store/store.go", "package store\n"),
                ]) == ["cmd > store"])
        #expect(
            graph(
                .rust,
                [
                    ("app/src/lib.rs", "pub mod a;\nuse crate::a::{x, y};\n"), ("app/src/a.rs", "use super::b::Z;\n"),
                    ("app/src/b/mod.rs", ""),
                ]) == ["app > a", "a > b"])
        #expect(
            graph(
                .java,
                [
                    ("A.java", "package org.x.web;\nimport org.x.store.Store;\nimport java.util.List;\n"),
                    ("B.java", "package org.x.store;\n"),
                ]) == ["web > store"])
    }
}
