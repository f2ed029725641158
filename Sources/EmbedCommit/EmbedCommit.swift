import Foundation
import PackagePlugin

/// Generates `let buildCommit`, the git commit of the source tree, before every build. It ends in `-dirty` if a
/// tracked file has uncommitted changes.
///
/// `Context.gitInformation` in `Package.swift` would be stale: SwiftPM caches the evaluated manifest.
@main
struct EmbedCommit: BuildToolPlugin {
    /// Writes the file only when it changes, so that an unchanged tree is not compiled again.
    private static let script = """
        commit=unknown
        if [ -e "$1/.git" ]; then
          commit=$(git -c safe.directory="$1" -C "$1" describe --always --abbrev=40 --exclude='*' --dirty) || commit=unknown
        fi
        line="let buildCommit: String = \\"$commit\\""
        mkdir -p "$2"
        [ "$(cat "$2/BuildCommit.swift" 2>/dev/null)" = "$line" ] || printf '%s\\n' "$line" >"$2/BuildCommit.swift"
        """

    func createBuildCommands(context: PluginContext, target: any Target) -> [Command] {
        let output = context.pluginWorkDirectoryURL.appending(path: "Generated")
        return [
            .prebuildCommand(
                displayName: "Embedding the git commit", executable: URL(filePath: "/bin/sh"),
                arguments: ["-c", Self.script, "sh", context.package.directoryURL.path, output.path],
                environment: ["PATH": ProcessInfo.processInfo.environment["PATH"] ?? "/usr/bin:/bin"],
                outputFilesDirectory: output)
        ]
    }
}
