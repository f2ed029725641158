/// A project whose tests are as they should be, written in the ways that people really write them.
public enum WellTestedProject {
    public static let project = PlantedProject([
        "Package.swift": "let package = 1\n", "Sources/Meter/Meter.swift": swift,
        "Tests/MeterTests/MeterTests.swift": swiftTests, "Tests/MeterTests/OldTests.swift": oldTests,
        "tools/rows.py": python, "tests/test_rows.py": pythonTests, "web/format.ts": script,
        "web/format.spec.ts": scriptTests, "store/store.go": go, "store/store_test.go": goTests,
        "java/src/main/java/Clock.java": java, "java/src/test/java/ClockTest.java": javaTests,
        "firmware/src/lib.rs": rust, "reports/junit.xml": junit, "coverage/lcov.info": lcov,
    ])

    private static let swift = """
        public struct Meter {
            public func watts(at volts: Int) -> Int { volts }
            public func stop() throws {}
        }
        """
    private static let swiftTests = """
        import Testing
        @testable import Meter

        @Suite("Meter", .serialized)
        struct MeterTests {
            private func holds(_ watts: Int) { #expect(watts > 0) }

            @Test("power follows voltage", arguments: [1, 2])
            func watts(volts: Int) async throws { holds(Meter().watts(at: volts)) }

            @Test(.disabled(if: isLinux, "no device"))
            func device() { #expect(Meter().watts(at: 0) == 0) }

            @Test func stops() throws { try Meter().stop() }
        }
        """
    private static let oldTests = """
        import XCTest

        final class OldTests: XCTestCase {
            func testWatts() { XCTAssertEqual(Meter().watts(at: 1), 1) }
            func testDevice() throws {
                try XCTSkipIf(isLinux, "no device")
                XCTAssert(Meter().watts(at: 0) == 0)
            }
        }
        """
    private static let python = "def rows(path):\n    return []\n"
    private static let pythonTests = """
        import pytest

        from tools.rows import rows


        @pytest.fixture
        def path(tmp_path):
            return tmp_path / "rows.csv"


        @pytest.mark.skipif(True, reason="needs a device")
        def test_device(path):
            assert rows(path)


        @pytest.mark.parametrize(
            "name, count",
            [
                ("a", 1),
            ],
        )
        def test_rows(name, count):
            result = rows(name)
            assert len(result) == count, (
                "wrong"
            )


        class TestErrors:
            def test_missing(self):
                with pytest.raises(OSError):
                    rows("nowhere")
        """
    private static let script = "export function watts(value: number): string { return `${value} W`; }\n"
    private static let scriptTests = """
        import { describe, expect, it, test } from 'vitest';
        import { watts } from './format';

        const same = (value: number, text: string) => { expect(watts(value)).toBe(text); };

        describe('watts', () => {
          it('has a unit', () => same(1, '1 W'));
          test.each([[1, '1 W'], [2, '2 W']])('%i', (value, text) => { expect(watts(value)).toBe(text); });
          test.todo('rounds');
        });
        """
    private static let go = "package store\n\n// Open opens.\nfunc Open(path string) error { return nil }\n"
    private static let goTests = """
        package store

        import "testing"

        func TestMain(m *testing.M) { os.Exit(m.Run()) }

        func TestOpen(t *testing.T) {
        \tfor _, path := range []string{"a"} {
        \t\tt.Run(path, func(t *testing.T) { opens(t, path) })
        \t}
        }

        func TestLong(t *testing.T) {
        \tif testing.Short() {
        \t\tt.Skip("long")
        \t}
        \tif err := Open("b"); err != nil {
        \t\tt.Fatal(err)
        \t}
        }

        func opens(t *testing.T, path string) {
        \tt.Helper()
        \tif Open(path) != nil {
        \t\tt.Errorf("%s", path)
        \t}
        }
        """
    private static let java = "public class Clock { public long now() { return 0; } }\n"
    private static let javaTests = """
        import org.junit.jupiter.api.*;

        class ClockTest {
            @BeforeEach void prepare() {}

            @Test
            @DisplayName("time goes on")
            void now() { assertThat(new Clock().now()).isPositive(); }

            @ParameterizedTest
            @ValueSource(ints = {1, 2})
            void later(int seconds) { Assertions.assertThrows(Exception.class, () -> new Clock().now()); }

            @Test(expected = Exception.class)
            public void old() { new Clock().now(); }
        }
        """
    private static let rust = """
        pub fn mean(values: &[u16]) -> u16 { 0 }

        #[cfg(test)]
        mod tests {
            use super::*;

            #[test]
            fn mean_of_none() { assert_eq!(mean(&[]), 0); }

            #[test]
            #[should_panic(expected = "empty")]
            fn panics() { mean(&[]); }

            #[tokio::test]
            async fn reads() { load().await.unwrap(); }
        }
        """
    private static let junit = """
        <?xml version="1.0"?>
        <testsuites><testsuite name="pytest" tests="2" skipped="1">
        <testcase classname="tests.test_rows" name="test_rows[a-1]" time="0.001"/>
        <testcase classname="tests.test_rows" name="test_device"><skipped message="needs a device"/></testcase>
        </testsuite></testsuites>
        """
    private static let lcov =
        "TN:\nSF:tools/rows.py\nFN:1,rows\nFNDA:3,rows\nDA:1,1\nDA:2,3\nLF:2\nLH:2\nend_of_record\n"
}
