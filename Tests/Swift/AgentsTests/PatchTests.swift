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
        #expect(
            TestRun("unit", status: 1, output: output, earlierOutput: output.replacing("2 ms", with: "9 ms")).passedNew
                == [])
        let run = TestRun("unit", status: 1, output: output, earlierOutput: "")
        #expect(run.passedCount == 1 && run.failedCount == 1 && run.passedNew.count == 1, "\(run)")
    }
}
