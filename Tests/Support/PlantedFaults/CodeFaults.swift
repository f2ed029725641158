/// A program with one fault of each kind that is looked for in code.
public enum CodeFaults {
    public static let app = PlantedProject(
        [
            "app/main.py": """
            import os

            def tangled(x):
            \((0..<20).map { "    if x == \($0): y()" }.joined(separator: "\n"))

            # FIXME later
            os.system("ls " + x)

            """,
            "app/config.py": "aws = 'AKIA" + "Q3EGRZ7WPN5KTVB2'\n", "requirements.txt": "requests\n",
            "README.md": "# App\n",
        ],
        planted: [
            Planted("secret.aws-access-key", "app/config.py", 1),
            Planted("dangerous.python.os-system", "app/main.py", 26),
            Planted("dependency.unpinned", "requirements.txt", 1),
            Planted("function.complex", "app/main.py", 3), Planted("marker.fixme", "app/main.py", 25),
        ])

    /// Small, and without any.
    public static let clean = PlantedProject([
        "Package.swift": "import PackageDescription\nlet package = Package(name: \"x\")\n",
        "Sources/x/x.swift": "/// Adds.\nfunc add(_ a: Int, _ b: Int) -> Int { a + b }\n",
        "web/app.js": "export const double = (x) => { return 2 * x; };\n",
    ])
}
