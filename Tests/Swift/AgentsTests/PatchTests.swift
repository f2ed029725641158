import Patches
import Testing

@testable import AgentRuntime

@Suite("Patches")
struct PatchTests {
    @Test(
        "a patch can only create and change text files inside its root",
        arguments: [
            "diff --git a/x b/x\nold mode 100644\nnew mode 100755\n",
            "new file mode 120000\n--- /dev/null\n+++ b/x\n@@ -0,0 +1,1 @@\n+target\n",
            "--- a/x\n+++ /dev/null\n@@ -1,1 +0,0 @@\n-a\n",
            "--- a/x\n+++ b/y\n@@ -1,1 +1,1 @@\n-a\n+b\n",
            "--- /dev/null\n+++ b/../x\n@@ -0,0 +1,1 @@\n+a\n",
            "--- /dev/null\n+++ b/../\u{301}x\n@@ -0,0 +1,1 @@\n+a\n",
            "--- /dev/null\n+++ b/.Git./config\n@@ -0,0 +1,1 @@\n+a\n",
            "--- /dev/null\n+++ b/x\n@@ -0,0 +1,2 @@\n+a\n",
        ])
    func refused(text: String) {
        #expect(throws: PatchError.self) { try Patch(parsing: text) }
    }

    @Test(
        "the names of tests are read from the output of common runners",
        arguments: [
            "t.py::test_good PASSED [ 50%]\nt.py::test_bad FAILED [100%]\nFAILED t.py::test_bad - assert 0",
            "--- PASS: test_good (0.00s)\n--- FAIL: test_bad (0.00s)\nFAIL",
            "test m::test_good ... ok\ntest m::test_bad ... FAILED\ntest result: FAILED. 1 passed",
            "test_good (t.T) ... a log line\nok\ntest_bad (t.T) ... FAIL\nFAILED (failures=1)",
            "ok 1 - test_good\nnot ok 2 - test_bad\nok 3 - other # SKIP",
            "  ✓ test_good (2 ms)\n  ✕ test_bad (1 ms)",
        ])
    func testNames(output: String) {
        let tests = TestOutput(output, status: 1)
        #expect(tests.passed.count == 1 && tests.failures.count == 1, "\(tests)")
        #expect(tests.passed == TestOutput(output.replacing("2 ms", with: "9 ms"), status: 1).passed)
    }

    @Test(
        "only a test that fails because of the patch speaks against it",
        arguments: [
            ("✓ a\n✕ b", "✓ a\n✕ b\n✓ c", true),
            ("✓ a\n✕ b", "✕ a\n✓ b", false),
            ("✓ a\n✕ b", "✓ a\n✕ b\n✕ c", false),
            ("✓ a\n✕ b\n✓ c", "✕ b\n✓ c", false),
            ("✓ a\n✕ b\n✓ b", "✓ a\n✕ b\n✕ b", false),
            ("ERROR t.py - no module", "ERROR t.py - no module", false),
            ("PASSED t.py::a[1 - 2]\nFAILED t.py::b - 1", "PASSED t.py::a[1 - 2]\nFAILED t.py::b - 2", true),
            ("PASSED t.py::c\nFAILED t.py::a[1 - 2] - x", "PASSED t.py::c\nFAILED t.py::a[1 - 3] - x", false),
            ("✓ a\n✕ b\n✓ b", "✓ a\n✓ b\n✕ b", false),
            ("ERROR t.py - syntax", "PASSED t.py::a\nFAILED t.py::b - 1", true),
            ("error", "error", false),
        ])
    func comparison(before: String, after: String, isAccepted: Bool) {
        let run = TestRun("unit", TestOutput(after, status: 1), before: TestOutput(before, status: 1))
        #expect(run.acceptsPatch == isAccepted, "\(run.markdown)")
    }

    @Test("a patch that removes or skips a passing test has broken it")
    func removal() {
        let after = TestOutput("✓ a", status: 0)
        #expect(!TestRun("unit", after, before: TestOutput("✓ a\n✓ b", status: 0)).acceptsPatch)
        #expect(TestRun("unit", after, before: TestOutput("✓ a\n✕ b", status: 1)).markdown.contains("No longer run"))
    }

    @Test("the report says when a run has stopped at a failure")
    func earlyStop() {
        let stopped = TestOutput("FAILED t.py::a - 1\n!!!!! stopping after 1 failures !!!!!", status: 1)
        let whole = TestOutput("PASSED t.py::a\nFAILED t.py::b - 1", status: 1)
        #expect(TestRun("unit", whole, before: stopped).markdown.contains("It stops at a failure"))
        #expect(!TestRun("unit", whole, before: whole).markdown.contains("It stops at a failure"))
    }

    @Test("a test run that a release has stored is still read")
    func storedRun() throws {
        let json = #"{"command":"unit","status":1,"passedCount":1,"failedCount":1,"passedNew":[],"failed":["b"]}"#
        let run = try AgentJSON.decode(TestRun.self, from: Array(json.utf8))
        #expect(!run.acceptsPatch && run.markdown.contains("failed (exit status 1) with the patch"))
    }
}
