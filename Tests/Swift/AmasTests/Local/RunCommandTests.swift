import Foundation
import JSON
import Testing

@testable import CLI

@Suite("amas run")
struct RunCommandTests {
    @Test("without a cluster it prints the report and leaves nothing behind")
    func embedded() async throws {
        let user = try LocalUser()
        // Settings meant for another node must not reach the embedded one.
        let other = ["AMAS_POSTGRES_URL": "not a URL", "AMAS_CLUSTER_NODE": "7"]
        let outcome = try await user.amas("run", "security_scan", ".", with: other)
        #expect(outcome.code == 0 && outcome.error.isEmpty, "\(outcome.error)")
        #expect(outcome.output.contains("app.py:2"), "\(outcome.output)")
        for directory in [user.temporary, user.home] {
            #expect(try FileManager.default.contentsOfDirectory(atPath: directory).isEmpty)
        }
        #expect(try FileManager.default.contentsOfDirectory(atPath: user.project).sorted() == ["app.py", "clean.py"])
    }

    @Test("--fail-on sets the exit code and still prints the result")
    func failOn() async throws {
        let user = try LocalUser()
        let failed = try await user.amas("run", "security_scan", ".", "--fail-on", "high", "-o", "json")
        #expect(failed.code == 1 && failed.error.contains("1 finding of severity high or higher"), "\(failed.error)")
        #expect(failed.json?["status"] == "completed")
        #expect(try await user.amas("run", "security_scan", ".", "--fail-on", "critical").code == 0)
        #expect(try await user.amas("run", "security_scan", "clean.py", "--fail-on", "low").code == 0)
    }

    @Test("the target may be outside the current directory")
    func elsewhere() async throws {
        let user = try LocalUser()
        for target in ["../project", user.project + "/app.py"] {
            let outcome = try await user.amas("run", "security_scan", target, in: user.home)
            #expect(outcome.code == 0 && outcome.output.contains("app.py:2"), "\(outcome.error)")
        }
    }

    @Test("a scan reports the files that it skipped")
    func skippedFiles() async throws {
        let user = try LocalUser()
        try String(repeating: "x = 1\n", count: 200_000).write(
            toFile: user.project + "/large.py", atomically: true, encoding: .utf8)
        let outcome = try await user.amas("run", "security_scan", ".", "--set", "agents.file_megabytes=1")
        #expect(outcome.output.contains("Partial result. Not checked: 1 file above the size limit"))
        #expect(outcome.output.ranges(of: "Skipped").count == 1, "\(outcome.output)")
    }

    @Test("the input may be a parameter, and generated files are saved on request")
    func artifacts() async throws {
        let user = try LocalUser()
        let resources = "resources=orders: {total: number}"
        #expect(try await user.amas("run", "api_design", "--parameter", resources).error.contains("--artifacts"))
        let saved = try await user.amas("run", "api_design", "--parameter", resources, "--artifacts", "out")
        #expect(saved.code == 0, "\(saved.error)")
        #expect(try String(contentsOfFile: user.project + "/out/openapi.yaml", encoding: .utf8).contains("/orders:"))
    }

    @Test("a report that cannot be written fails the command")
    func fullDisk() async throws {
        let user = try LocalUser()
        let shell = try BinaryProcess(
            ["-c", #""$0" run code_analysis "$1" >/dev/full"#, Binary.path, user.project], executable: "/bin/sh")
        #expect(await shell.wait() == 1 && shell.error.contains("cannot write the output"), "\(shell.error)")
    }

    @Test("progress shows the percentage and the step")
    func progress() {
        #expect(EventFollowing.progressLine(["data": ["percent": 40, "step": "secrets"]]) == "40% secrets")
    }

    @Test("usage errors name the value at fault")
    func mistakes() async throws {
        let user = try LocalUser()
        let outcomes = [
            "no-such-file": try await user.amas("run", "code_analysis", "no-such-file"),
            "code_analysis": try await user.amas("run", "code_analysys", "."),
            "critical": try await user.amas("run", "code_analysis", ".", "--fail-on", "severe"),
            "OPENAI_API_KEY": try await user.amas("run", "code_analysis", ".", "--providers-from-env"),
            "http.listen": try await user.amas("run", "code_analysis", ".", "--set", "http.listen=127.0.0.1:1"),
        ]
        for (fragment, outcome) in outcomes {
            #expect(outcome.code == 2 && outcome.error.contains(fragment), "\(outcome.error)")
        }
        #expect(try FileManager.default.contentsOfDirectory(atPath: user.temporary).isEmpty)
    }

    @Test("a configured cluster runs the task, unless --local is given")
    func cluster() async throws {
        let (user, nodes) = (try LocalUser(), try await TestNodes(1))
        let process = try nodes.serve(1)
        try await nodes.waitUntilReady([1: process])
        let uploaded = try await user.amas("run", "code_analysis", ".", with: nodes.environment())
        #expect(uploaded.output.contains("Python") && uploaded.error.contains("uploaded project.tar.gz (2 files"))
        for target in [[".", "--remote"], ["a.swift"]] {
            let remote = try user.start(["run", "code_analysis"] + target, with: nodes.environment())
            #expect(await remote.wait() == 0 && remote.output.contains("Swift"), "\(remote.error)")
        }
        let local = try await user.amas("run", "code_analysis", ".", "--local", with: nodes.environment())
        #expect(local.code == 0 && local.output.contains("Python"), "\(local.error)")
        #expect(try await nodes.client("task", "list", "-o", "json").json?["total"] == 3)
    }
}
