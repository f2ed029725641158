import Foundation
import JSON
import LoopbackServer
import TestSupport
import Testing

@Suite("Uploads, git URLs and file URLs on a real node")
struct RemoteInputTests {
    private struct Setup {
        let nodes: TestNodes
        /// Served by `git_server.py`. `shop` is a work tree, and `shop.git` its clone.
        let files: String
        let server: String

        func shell(_ script: String) async throws -> String {
            let process = try BinaryProcess(
                ["-ec", "cd \(files); \(script)"],
                environment: nodes.environment().merging(["AMAS": Binary.path]) { $1 },
                executable: "/bin/bash")
            try #require(await process.wait() == 0, "\(process.error)")
            return process.output.trimmingCharacters(in: .newlines)
        }

        func run(_ target: String, _ options: String = "") async throws -> JSONValue {
            let output = try await shell("$AMAS run security_scan '\(target)' \(options) -o json || true")
            return try #require(JSONValue.read(Array(output.utf8)), "\(target)")
        }

        func paths(_ task: JSONValue) -> [String] {
            findings(task).compactMap { $0["location"]?["path"]?.stringValue }.sorted()
        }

        func findings(_ task: JSONValue) -> [JSONValue] {
            task["agent_results"]?["security_expert"]?["findings"]?.arrayValue ?? []
        }

        func failure(_ target: String, _ options: String = "") async throws -> String {
            try await run(target, options)["error_details"]?["message"]?.stringValue ?? "no failure"
        }
    }

    private func with(_ body: (Setup) async throws -> Void) async throws {
        let (folder, port) = (try TemporaryFolder(), try TestPort.next())
        let nodes = try await TestNodes(
            1,
            settings: """
                egress: {allow_private: [127.0.0.1/32, "::1/128"], allow_http: true}
                inputs: {upload_megabytes: 1, unpacked_megabytes: 2, scratch_directory: \(folder.path)}
                """)
        let setup = Setup(nodes: nodes, files: folder.path, server: "http://localhost:\(port)")
        _ = try await setup.shell(
            """
            openssl rand -hex 32 >\(nodes.folder)/keyring
            git init -q -b main shop; cd shop; git config user.name t; git config user.email t@example.org
            mkdir src; echo 'eval(text)' >src/app.py; echo local.py >.gitignore
            git add .; git commit -qm one; git tag -a v1 -m v1
            echo 'eval(other)' >src/new.py; git add .; git commit -qm two; echo 'eval(mine)' >local.py
            git clone -q --bare . ../shop.git
            """)
        let process = try nodes.serve(1)
        defer { process.signal(SIGKILL) }
        try await nodes.waitUntilReady([1: process])
        try await PythonProgram.serve("git_server.py", port: port, ["\(port)", folder.path]) { try await body(setup) }
        #expect(try await setup.shell("find amas-inputs-* -mindepth 2") == "", "fetched input was left behind")
    }

    @Test("a repository gives the same findings as a directory, a git URL and an archive's URL")
    func sources() async throws {
        try await with { setup async throws in
            _ = try await setup.shell(
                "git -C shop archive --prefix shop-1.0/ -o ../shop.zip HEAD; cp -r shop plain; rm -rf plain/.git")
            var fingerprints: Set<[JSONValue?]> = []
            for target in ["shop", "plain", "git+\(setup.server)/shop.git", "\(setup.server)/moved/shop.zip"] {
                let task = try await setup.run(target)
                #expect(setup.paths(task) == ["src/app.py", "src/new.py"], "\(target): \(task)")
                fingerprints.insert(setup.findings(task).map { $0["fingerprint"] })
            }
            #expect(fingerprints.count == 1)
            for directory in ["shop", "plain"] {
                #expect(
                    try await setup.shell("$AMAS uploads create \(directory) 2>&1").contains(".gitignore: local.py\n"))
            }
            let first = try await setup.shell("git -C shop rev-parse HEAD~")
            var earlier = JSONValue.null
            for ref in ["v1", first] {
                earlier = try await setup.run("git+\(setup.server)/shop.git#\(ref)")
                #expect(
                    setup.paths(earlier) == ["src/app.py"] && earlier["summary"]?.stringValue?.contains(first) == true)
            }
            let baseline = try #require(earlier["task_id"]?.stringValue)
            #expect(try await setup.paths(setup.run("shop", "--baseline \(baseline)")) == ["src/new.py"])
        }
    }

    @Test("a private repository needs its secret, and git follows no redirect")
    func privateAndMissing() async throws {
        try await with { setup async throws in
            let url = "git+\(setup.server)/private/shop.git"
            #expect(try await setup.failure(url).contains("name a secret"))
            _ = try await setup.shell("echo wrong | $AMAS secrets set forge --host \(setup.server)")
            #expect(try await setup.failure(url, "--secret forge").contains("rejected the secret"))
            _ = try await setup.shell(
                "echo the-token | $AMAS secrets set forge --host \(setup.server); tar czf src.tgz -C shop src")
            #expect(try await setup.paths(setup.run(url, "--secret forge")).count == 2)
            #expect(try await setup.paths(setup.run("\(setup.server)/private/src.tgz", "--secret forge")).count == 2)
            #expect(try await setup.shell("grep -rl the-token \(setup.nodes.folder) || true") == "")
            #expect(try await setup.failure("git+\(setup.server)/moved/shop.git").contains("redirects"))
            #expect(try await setup.failure("git+\(setup.server)/shop.git#gone").contains("find remote ref gone"))
            #expect(try await setup.failure("\(setup.server)/gone.zip").contains("HTTP 404"))
        }
    }

    @Test("an archive cannot write outside its directory or bring git configuration, and limits name their setting")
    func hostileAndLarge() async throws {
        try await with { setup async throws in
            _ = try await setup.shell(
                """
                mkdir -p bad/.git outside; cd bad; ln -s ../outside link; echo 'eval(a)' | tee a.py b.py c.py .git/d.py
                tar cPf ../bad.tar --transform 's,^b.py,../../../../b.py,;s,^c.py,link/c.py,' link a.py b.py c.py .git
                cd ..; head -c 3000000 /dev/zero >shop/zeros; tar czf bomb.tgz shop/zeros; echo text >broken.zip
                head -c 2000000 /dev/urandom >large.log; git -C shop add zeros; git -C shop commit -qm three
                """)
            let task = try await setup.run("bad.tar")
            #expect(
                setup.paths(task) == ["a.py", "link/c.py"]
                    && task["output"]?.stringValue?.contains("Not unpacked") == true)
            let sarif = try await setup.shell("$AMAS run security_scan bad.tar -o sarif")
            #expect(sarif.contains("Not checked: 1 archive entry with an unsafe or unusable path."))
            #expect(try await setup.shell("ls outside; find . -name b.py") == "./bad/b.py")
            #expect(try await setup.failure("bomb.tgz").contains("inputs.unpacked_megabytes"))
            #expect(try await setup.failure("git+\(setup.server)/shop/.git").contains("inputs.unpacked_megabytes"))
            #expect(try await setup.failure("broken.zip").contains("archive is invalid"))
            #expect(try await setup.failure("\(setup.server)/large.log").contains("inputs.upload_megabytes"))
            #expect(
                try await setup.shell("$AMAS uploads create large.log 2>&1 || true").contains("inputs.upload_megabytes")
            )
            let upload = try await setup.shell("$AMAS uploads create shop/src/app.py")
            _ = try await setup.shell(
                "echo 'eval(Text)' >\(setup.nodes.folder)/data1/files/\(upload.dropFirst("upload:".count))")
            #expect(try await setup.failure(upload).contains("SHA-256"))
        }
    }

    @Test("findings that do not fit in the result can be listed, filtered and exported")
    func allFindings() async throws {
        try await with { setup async throws in
            _ = try await setup.shell("mkdir 'shop/a b'; seq -f 'eval(x%g)' 1200 >'shop/a b/many.py'")
            let task = try await setup.run("shop")
            let id = try #require(task["task_id"]?.stringValue)
            func findings(_ options: String) async throws -> JSONValue {
                JSONValue.read(Array(try await setup.shell("$AMAS task findings \(id) \(options)").utf8)) ?? .null
            }
            let all = try await findings("-o json")
            #expect(setup.findings(task).count < 500 && all["complete"] == true)
            #expect(Set(all["findings"]?.arrayValue?.map { $0["id"] } ?? []).count == 1_202)
            #expect(try await findings("--path src/ -o json")["total"] == 2)
            let results = try await findings("--path a -o sarif")["runs"]?[0]?["results"]?.arrayValue ?? []
            #expect(results.count == 1_200)
            #expect(
                results.first?["locations"]?[0]?["physicalLocation"]?["artifactLocation"]?["uri"] == "a%20b/many.py")
            #expect(try await setup.findings(setup.run("shop", "--baseline \(id)")).isEmpty)
            for encoding in ["UTF-16", "UTF-16BE", "UTF-8"] {
                let mark = encoding == "UTF-8" ? #"\xef\xbb\xbf"# : ""
                let submitted = try await setup.shell(
                    #"printf '\#(mark){"title":"é","task_type":"code_analysis"}' | iconv -f UTF-8 -t \#(encoding) | "#
                        + "$AMAS task submit --file - --upload shop/src/app.py --wait -o json")
                #expect(JSONValue.read(Array(submitted.utf8))?["title"] == "é")
            }
        }
    }
}
