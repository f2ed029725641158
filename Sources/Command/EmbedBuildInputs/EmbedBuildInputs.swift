import Foundation
import PackagePlugin

/// Generates three constants whenever SwiftPM plans a build:
///
/// - `buildCommit`, the git commit of the source tree. It ends in `-dirty` if a tracked file has uncommitted changes.
///   `Context.gitInformation` in `Package.swift` would be stale: SwiftPM caches the evaluated manifest.
/// - `dashboardFiles`, the files that `./cluster/dashboard` wrote to `.build/dashboard`; empty if it has not run.
/// - `projectFiles`, what `amas new` copies: the example applications and each package's `SKILL.md`. A missing input
///   fails the build.
@main
struct EmbedBuildInputs: BuildToolPlugin {
    /// Replaces the file only when it changes, so that an unchanged tree is not compiled again.
    private static let script = """
        set -e
        commit=unknown
        if [ -e "$1/.git" ]; then
          commit=$(git -c safe.directory="$1" -C "$1" describe --always --abbrev=40 --exclude='*' --dirty) || commit=unknown
        fi
        mkdir -p "$2"
        (
          echo "let buildCommit: String = \\"$commit\\""
          echo "let dashboardFiles: [(path: String, base64: StaticString)] = ["
          if cd "$1/.build/dashboard" 2>/dev/null; then
            find . -type f | LC_ALL=C sort | while read -r file; do
              printf '("%s", "%s"),\\n' "${file#./}" "$(base64 -w 0 "$file")"
            done
          fi
          echo "]"
          echo "let projectFiles: [(path: String, base64: StaticString)] = ["
          cd "$1"
          files=$(find docs/examples/agent docs/examples/chat docs/examples/coding \
            Sources/Python/amas/SKILL.md Sources/TypeScript/SKILL.md -maxdepth 1 -type f ! -name '.*')
          echo "$files" | LC_ALL=C sort | while read -r file; do
            printf '("%s", "%s"),\\n' "$file" "$(base64 -w 0 "$file")"
          done
          echo "]"
        ) >"$2.new"
        cmp -s "$2.new" "$2/BuildInputs.swift" || mv "$2.new" "$2/BuildInputs.swift"
        """

    func createBuildCommands(context: PluginContext, target: any Target) -> [Command] {
        let output = context.pluginWorkDirectoryURL.appending(path: "Generated")
        return [
            .prebuildCommand(
                displayName: "Embedding the git commit, the dashboard and the examples",
                executable: URL(filePath: "/bin/sh"),
                arguments: ["-c", Self.script, "sh", context.package.directoryURL.path, output.path],
                environment: ["PATH": ProcessInfo.processInfo.environment["PATH"] ?? "/usr/bin:/bin"],
                outputFilesDirectory: output)
        ]
    }
}
