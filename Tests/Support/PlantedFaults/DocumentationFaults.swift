/// A cart in three languages that is documented badly, with pages that lead nowhere.
public enum DocumentationFaults {
    /// The last one shows once ``history`` has happened.
    public static let cart = PlantedProject(
        [
            "README.md": """
            # Cart

            [![Build](https://ci.example.org/badge.svg)](https://ci.example.org)

            ## Installation

            ```
            npm install
            npm run bundle
            ```

            See the [guide](docs/guid.md), and the [limits](#limits).

            ```sh
            ./scripts/seed.sh
            python3 tools/report.py
            make migrate
            ```

            ```json
            {"currency": "EUR"}
            """,
            "package.json": #"{"name": "cart", "scripts": {"build": "tsc"}}"#,
            "Makefile": "test:\n\tnpm test\n",
            "docs/guide.md": """
            # Guide

            As in the [README](../README.md#installation), not [there](../README.md#set-up).
            """,
            "CHANGELOG.md": "# Changelog\n\n## [1.0.0] - 2025-01-01\n\n- First version\n",
            "Sources/Cart/Cart.swift": """
            /// What a customer is about to buy.
            public struct Cart {
                public var prices: [Int] = []

                public init() {}

                /// The sum of all prices.
                /// - Parameter discount: in percent.
                public func total(reducedBy reduction: Int) -> Int { 0 }

                public func clear() {}
            }

            public enum Currency { case euro, dollar }
            """,
            "tools/report.py": """
            \"\"\"Prints what was sold.\"\"\"

            def render(rows, title=None):
                \"\"\"Renders a table.

                Args:
                    rows: one for each sale.
                    heading: above the table.
                \"\"\"

            def save(path):
                pass
            """,
            "web/cart.ts": "export function add(price: number): void {}\n",
        ],
        planted: [
            Planted("readme.introduction", "README.md", 1), Planted("readme.licence", "README.md", 1),
            Planted("markdown.fence-language", "README.md", 7), Planted("markdown.command", "README.md", 9),
            Planted("markdown.dead-link", "README.md", 12), Planted("markdown.dead-anchor", "README.md", 12),
            Planted("markdown.command", "README.md", 15), Planted("markdown.command", "README.md", 17),
            Planted("markdown.open-fence", "README.md", 20), Planted("markdown.dead-anchor", "docs/guide.md", 3),
            Planted("changelog.behind", "CHANGELOG.md", 1),
            Planted("documentation.unknown-parameter", "Sources/Cart/Cart.swift", 9),
            Planted("documentation.missing", "Sources/Cart/Cart.swift", 11),
            Planted("documentation.missing", "Sources/Cart/Cart.swift", 14),
            Planted("documentation.unknown-parameter", "tools/report.py", 3),
            Planted("documentation.missing", "tools/report.py", 11), Planted("documentation.missing", "web/cart.ts", 1),
        ])

    /// For ``GitScript``.
    public static let history =
        "git init -q . && commit First && git tag v1.0.0 && commit 'feat: currencies' && git tag v1.1.0"
}
