import AnalysisKit

/// Commands that are dangerous in every script, be it of a Dockerfile or of a CI job.
enum CommandRules {
    /// - Parameter place: the beginning of the rules' ids, such as `dockerfile`.
    static func remarks(on script: ShellScript, place: String) -> [(rule: DeploymentRule, line: Int)] {
        var found: [(rule: DeploymentRule, line: Int)] = []
        for (position, command) in script.commands.enumerated() {
            if isPipedDownload(script.commands, at: position) {
                // Over TLS only the publisher can change the script, and many document this way to install.
                let isEncrypted = command.arguments.contains { $0.hasPrefix("https://") }
                found.append((piped(place).with(isEncrypted ? .medium : .high), command.line))
            }
            if isUnverified(command), !isLocal(command) {
                // Vendors document this way to install a package file that was downloaded before.
                let isFile = command.program == "apk" && command.arguments.contains { $0.hasSuffix(".apk") }
                found.append((unverified(place).with(isFile ? .medium : .high), command.line))
            }
            if command.program == "chmod",
                command.arguments.contains(where: { ["777", "0777", "a+rwx", "ugo+rwx"].contains($0) })
            {
                found.append((worldWritable(place), command.line))
            }
        }
        return found
    }

    private static let downloads: Set<String> = ["curl", "wget"]
    private static let shells: Set<String> = ["sh", "bash", "zsh", "ash", "dash"]
    private static let interpreters: Set<String> = ["python", "python3", "perl", "node", "ruby"]

    /// `curl … | sh`, also with `tee` and the like between.
    private static func isPipedDownload(_ commands: [ShellScript.Command], at position: Int) -> Bool {
        guard downloads.contains(commands[position].program) else { return false }
        var next = position
        while commands[next].isPipedOn, next + 1 < commands.count, next - position < 5 {
            next += 1
            if takesProgram(commands[next]) { return true }
        }
        return false
    }

    /// True where a program is read from the pipe, not the data for one: unlike `python3 -c …` or `bash script.sh`.
    private static func takesProgram(_ command: ShellScript.Command) -> Bool {
        if interpreters.contains(command.program) { return command.arguments.isEmpty || command.arguments == ["-"] }
        guard shells.contains(command.program), !command.has("c") else { return false }
        return command.has("s") || command.arguments.allSatisfy { $0.hasPrefix("-") }
    }

    /// Whether a request stays on the machine, as that of a smoke test does.
    private static func isLocal(_ command: ShellScript.Command) -> Bool {
        let hosts = command.arguments.compactMap { $0.split(separator: "://").dropFirst().first?.prefix { !":/".contains($0) } }
        return !hosts.isEmpty && hosts.allSatisfy { ["localhost", "127.0.0.1"].contains($0) }
    }

    private static func isUnverified(_ command: ShellScript.Command) -> Bool {
        switch command.program {
        case "curl":
            command.arguments.contains {
                $0 == "--insecure" || ($0.hasPrefix("-") && !$0.hasPrefix("--") && isInsecure($0))
            }
        case "wget": command.arguments.contains("--no-check-certificate")
        case "pip", "pip3": command.arguments.contains { $0.hasPrefix("--trusted-host") }
        case "apt-get", "apt": command.arguments.contains { $0 == "--allow-unauthenticated" || $0 == "--force-yes" }
        case "apk": command.arguments.contains("--allow-untrusted")
        case "npm", "yarn": command.arguments.contains("strict-ssl") && command.arguments.contains("false")
        case "git": command.arguments.contains { $0.lowercased() == "http.sslverify=false" }
        default: false
        }
    }

    /// `-k` among letters without a value: `-fsSLk`, but not `-okay`.
    private static func isInsecure(_ option: String) -> Bool {
        option.dropFirst().prefix { !"oHdXuAeTbcDFwmrxzCEKQtUyY".contains($0) }.contains("k")
    }

    private static func piped(_ place: String) -> DeploymentRule {
        DeploymentRule(
            "\(place).piped-download", .security, .high, "Unverified download executed",
            "Anyone who controls that URL can run code here, and an interrupted download runs a partial script.",
            fix: "Download to a file, check its hash, then run it.", cwe: 494, certainty: .likely)
    }

    private static func unverified(_ place: String) -> DeploymentRule {
        DeploymentRule(
            "\(place).unverified-server", .security, .high, "Download with verification disabled",
            "With certificate or signature verification disabled, an on-path attacker can replace the download.",
            fix: "Leave the check on; add the missing authority's certificate to the trusted ones.", cwe: 295,
            certainty: .likely)
    }

    private static func worldWritable(_ place: String) -> DeploymentRule {
        DeploymentRule(
            "\(place).world-writable", .security, .medium, "World-writable permissions",
            "Every user may change these files, also the programs among them.",
            fix: "Give the files to the user who needs them, with COPY --chown or chown.", cwe: 732, certainty: .likely)
    }
}
