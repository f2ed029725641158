/// A cart in three languages whose tests, reports and coverage have gaps.
public enum TestingFaults {
    public static let cart = PlantedProject(
        [
            "Package.swift": "let package = 1\n",
            "Sources/Cart/Cart.swift": """
            public struct Cart {
                public func total() -> Int { 0 }
                public func drain(keeping count: Int) -> [String] { [] }
            }
            """,
            "Sources/Cart/Ledger.swift": """
            public struct Ledger {
                public func book(_ amount: Int) throws {}
                public func close() {}
            }
            """,
            "Tests/CartTests/CartTests.swift": """
            import Testing
            @testable import Cart

            @Test func total() { #expect(Cart().total() == 0) }

            @Test("later", .disabled("broken since March"))
            func remove() { #expect(Bool(false)) }

            @Test func prints() { print(Cart().total()) }
            """,
            "tools/report.py": """
            def render(rows):
                return len(rows)

            def save(path):
                rows = []
                return rows

            """,
            "tests/test_report.py": """
            import pytest
            from tools.report import render

            def has_rows(rows):
                assert rows

            def test_render():
                has_rows(render([]))

            def test_nothing():
                render([1])

            @pytest.mark.skip(reason="slow")
            def test_slow():
                assert render([2])
            """,
            "web/cart.ts": """
            export function add(a: number, b: number): number { return a + b; }
            export function clear() {}

            """,
            "web/cart.test.ts": """
            import { add } from './cart';
            describe('cart', () => {
              it.only('adds', () => { expect(add(1, 2)).toBe(3); });
              it('is quick', () => { add(1, 1); });
              xit('removes', () => { expect(1).toBe(2); });
            });
            """,
            "reports/1.xml": report(1, good, bad),
            "reports/2.xml": report(2, good, better),
            "reports/3.xml": report(3, broken, good, bad),
            "coverage/lcov.info": """
            TN:
            SF:/home/ci/cart/tools/report.py
            DA:1,1
            DA:2,3
            DA:4,1
            DA:5,0
            DA:6,0
            end_of_record
            SF:web/cart.ts
            FN:1,add
            FN:2,2,clear
            FNDA:2,add
            FNDA:0,clear
            DA:1,2
            DA:2,0
            end_of_record
            """,
            "coverage/cobertura.xml": """
            <?xml version="1.0"?>
            <!DOCTYPE coverage SYSTEM "http://cobertura.sourceforge.net/xml/coverage-04.dtd">
            <coverage line-rate="0.5"><packages><package name="Cart"><classes>
            <class name="Cart" filename="Cart/Cart.swift"><methods/><lines><line number="2" hits="4"/></lines></class>
            <class name="Ledger" filename="Cart/Ledger.swift">
            <lines><line number="2" hits="0"/><line number="3" hits="0"/></lines></class>
            </classes></package></packages></coverage>
            """,
        ],
        planted: [
            Planted("test.skipped", "Tests/CartTests/CartTests.swift", 7),
            Planted("test.no-assertion", "Tests/CartTests/CartTests.swift", 9),
            Planted("test.no-assertion", "tests/test_report.py", 10),
            Planted("test.skipped", "tests/test_report.py", 14),
            Planted("test.focused", "web/cart.test.ts", 3), Planted("test.no-assertion", "web/cart.test.ts", 4),
            Planted("test.skipped", "web/cart.test.ts", 5), Planted("test.flaky", "reports/3.xml", 5),
            Planted("test.failed", "reports/3.xml", 3), Planted("coverage.function", "tools/report.py", 4),
            Planted("coverage.function", "web/cart.ts", 2), Planted("coverage.file", "Sources/Cart/Ledger.swift", 1),
            Planted("test.unnamed-function", "Sources/Cart/Cart.swift", 3),
            Planted("test.unnamed-type", "Sources/Cart/Ledger.swift", 2),
            Planted("test.unnamed-function", "tools/report.py", 4), Planted("test.unnamed-function", "web/cart.ts", 2),
        ])

    private static let good = #"<testcase classname="cart" name="adds" time="0.01"/>"#
    private static let bad =
        #"<testcase classname="cart" name="sorts" time="1.5"><failure message="3, not 2">line 7</failure></testcase>"#
    private static let better = #"<testcase classname="cart" name="sorts" time="1.4"/>"#
    private static let broken =
        #"<testcase classname="cart" name="stores"><error type="IOError">disk full</error></testcase>"#

    private static func report(_ day: Int, _ cases: String...) -> String {
        """
        <?xml version="1.0" encoding="utf-8"?>
        <testsuites><testsuite name="all" timestamp="2026-03-0\(day)T10:00:00" tests="3">
        \(cases.joined(separator: "\n"))
        </testsuite></testsuites>
        """
    }
}
