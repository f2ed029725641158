import Programs
import Testing

@Suite("Running programs")
struct ScriptTests {
    @Test("a script gets its environment, and gives its standard output")
    func output() async throws {
        #expect(try await Script.run(["sh", "-c", "echo $WORD; echo no >&2"], environment: ["WORD": "yes"]) == "yes\n")
    }

    @Test(
        "a failure says how the program ended",
        arguments: [
            (["sh", "-c", "echo why >&2; exit 3"], "(exit code 3): why"), (["no-such-program"], "No such file"),
        ])
    func failure(arguments: [String], words: String) async {
        let failure = await #expect(throws: Script.Failure.self) { try await Script.run(arguments) }
        #expect(failure?.description.contains(words) == true)
    }

    @Test("a script that outlasts its timeout is killed")
    func timeout() async {
        let failure = await #expect(throws: Script.Failure.self) {
            try await Script.run(["sleep", "600"], timeout: .milliseconds(20))
        }
        #expect(failure?.description.contains("(killed)") == true)
    }

    @Test("a child inherits no blocked signal")
    func signals() async throws {
        #expect(try await Script.run(["grep", "SigBlk", "/proc/self/status"]) == "SigBlk:\t0000000000000000\n")
    }
}
