import AnalysisKit

/// A match of a `CallRule`, rated by the data that reaches it and by the code around it.
struct CallSite {
    let origins: ValueOrigins
    /// The first and last token of the rule's pattern.
    let pattern: ClosedRange<Int>

    private var view: CodeView { origins.view }

    /// The arguments of a call, or the right side of an assignment.
    private var arguments: [Range<Int>] {
        let last = pattern.upperBound
        if view.symbol(last) == .openParenthesis { return view.parts(of: last, hasAngles: false) }
        let start = [.equals, .plusEquals].contains(view.symbol(last)) ? last + 1 : last + 2
        return start < view.count ? [start..<view.expressionEnd(from: start)] : []
    }

    /// The rule with the severity of this site; nil if the site is safe.
    func rated(_ call: CallRule) -> Rule? {
        let severity: Severity? =
            switch call.weakness {
            case 78: command(call)
            case 79: markup(call)
            case 95: code(call)
            case 120: buffer(call)
            case 134: format(call)
            case 295: isOptIn || isProbe ? .info : call.rule.severity
            case 327 where call.rule.severity == .low: protectsPassword ? .medium : .info
            case 489: listensPublicly ? .high : call.rule.severity
            case 502: deserialisation(call)
            default: call.rule.severity
            }
        guard let severity else { return nil }
        var rule = call.rule
        rule.severity = severity
        rule.isReachable =
            call.weakness == 489 ? listensPublicly : arguments.contains { origins.value(of: $0).origin == .untrusted }
        return rule
    }

    private var listensPublicly: Bool {
        arguments.joined().contains { ["0.0.0.0", "::"].contains(view.text($0).unquoted ?? "") }
    }

    /// A command that is passed whole is the caller's choice; one that is assembled from values invites injection.
    static func severity(ofCommand value: ValueOrigins.Value) -> Severity? {
        guard value.origin >= .unknown else { return nil }
        return value.origin == .untrusted || (value.isBuilt && value.isExposed) ? .high : .medium
    }

    private func command(_ call: CallRule) -> Severity? {
        var scripts = Array(arguments.prefix(1))
        if case .literal = call.condition {
            // The shell is the first argument, and the script follows in this statement.
            let end = view.expressionEnd(from: pattern.lowerBound)
            guard
                let flag = (pattern.upperBound..<max(pattern.upperBound, end)).first(where: {
                    view.text($0) == "\"-c\""
                })
            else { return .info }
            let start = view.symbol(flag + 1) == .comma ? flag + 2 : flag + 5
            scripts = start < end ? [start..<view.expressionEnd(from: start)] : []
        }
        guard let script = scripts.first else { return nil }
        // An argument array involves no shell.
        if view.file.language == .java, view.symbol(script.lowerBound) == .new { return nil }
        if view.file.language == .ruby, arguments.count > 1 { return nil }
        let value = origins.value(of: script)
        // The values of a command-line tool mostly come from a user who has a shell already.
        let isCommandLine = view.file.path.split { "/.".contains($0) }.contains { ["cli", "commands"].contains($0) }
        return Self.severity(ofCommand: value).map { isCommandLine && value.origin == .unknown ? max($0, .medium) : $0 }
    }

    private func code(_ call: CallRule) -> Severity? {
        let isConstructor = view.symbol(pattern.lowerBound) == .new
        guard let source = isConstructor ? arguments.last : arguments.first else { return nil }
        // `eval(code) {` declares a method.
        if view.partner(pattern.upperBound).map({ view.symbol($0 + 1) == .openBrace }) == true { return nil }
        let value = origins.value(of: source)
        if value.origin == .untrusted { return .high }
        guard value.origin == .unknown else { return nil }
        // Loaders, template compilers and consoles run code on purpose, in a namespace of their own.
        let hasNamespace = arguments.count > 1 && view.isName(arguments[1].lowerBound)
        let isDeliberate = isConstructor || hasNamespace || view.text(source.lowerBound) == "compile"
        return isDeliberate ? .info : call.rule.severity
    }

    private func markup(_ call: CallRule) -> Severity? {
        let markup = view.text(pattern.upperBound - 1) == "insertAdjacentHTML" ? arguments.last : arguments.first
        guard let markup, !markup.isEmpty, view.symbol(markup.lowerBound) != .equals else {
            return nil
        }
        let value = origins.value(of: markup)
        if value.origin == .untrusted { return .high }
        return value.origin < .unknown ? nil : value.isBuilt ? call.rule.severity : .info
    }

    private func deserialisation(_ call: CallRule) -> Severity? {
        if arguments.contains(where: { origins.value(of: $0).origin == .untrusted }) { return .high }
        // Serialisation hooks and deep copies read what the program wrote itself.
        let start = origins.functionStart(before: pattern.lowerBound)
        let head = view.text(start..<min(pattern.lowerBound, start + 8))
        let isHook = ["readObject", "readExternal", "unserialize"].contains(where: { head.contains($0) })
        let isCopy = arguments.first?.contains { ["dump", "dumps", "serialize"].contains(view.text($0)) } == true
        let isOwnFile =
            ["Marshal.dump", "pickle.dump", "(serialize(", " serialize("].contains {
                ByteSearch.contains($0, in: view.file.bytes)
            }
            && precedingNames(80).contains { name in ["file", "path", "cache"].contains { name.contains($0) } }
        return isHook || isCopy || isOwnFile ? .info : call.rule.severity
    }

    private func buffer(_ call: CallRule) -> Severity? {
        guard case .always = call.condition, arguments.count > 1 else { return call.rule.severity }
        var sources = arguments.dropFirst()
        if view.text(pattern.lowerBound) == "sprintf", view.kind(arguments[1].lowerBound) == .string {
            // Numbers have a bounded length.
            guard view.text(arguments[1]).contains("%s") else { return .info }
            sources = sources.dropFirst()
        }
        let origin = sources.map { origins.value(of: $0).origin }.max() ?? .constant
        guard origin >= .unknown else { return .info }
        let start = max(origins.functionStart(before: pattern.lowerBound), pattern.lowerBound - 400)
        let isMeasured = (start..<pattern.lowerBound).contains { view.text($0) == "strlen" }
        return isMeasured ? .info : origin == .untrusted ? .high : .medium
    }

    private func format(_ call: CallRule) -> Severity? {
        // With further arguments the string is meant to be a format.
        guard case .notLiteral(let index) = call.condition, arguments.count == index + 1,
            view.kind(arguments[index].lowerBound) != .string
        else { return nil }
        let origin = origins.value(of: arguments[index]).origin
        return origin == .untrusted ? .high : origin == .unknown ? .medium : nil
    }

    /// The names before the match, in lower case, back to the start of its function.
    private func precedingNames(_ count: Int) -> [String] {
        let start = max(origins.functionStart(before: pattern.lowerBound), pattern.lowerBound - count)
        return (start..<pattern.lowerBound).filter { view.isName($0) || view.kind($0) == .string }
            .map { view.text($0).lowercased() }
    }

    /// Verification is switched off by a setting, or in a function that says so.
    private var isOptIn: Bool {
        let words: [String] = ["insecure", "verif", "skip", "selfsigned", "self_signed", "unsafe", "invalid_cert"]
        let names = precedingNames(80)
        let mentions = names.filter { name in words.contains { name.contains($0) } }
        // An earlier use of the same option is no setting.
        let option = view.text(pattern.lowerBound).lowercased()
        return mentions.contains { $0 != option } || (!mentions.isEmpty && names.contains("if"))
    }

    /// A health check sends nothing secret, and code that reads the peer's certificate judges it itself.
    private var isProbe: Bool {
        let readers: [String] = ["PeerCertificate", "VerifyConnection"]
        return view.file.fileName.lowercased().contains("healthcheck")
            || (pattern.upperBound..<min(view.count, pattern.upperBound + 200)).contains { position in
                view.isName(position) && readers.contains { view.text(position).contains($0) }
            }
    }

    /// MD5 and SHA-1 are fine for checksums and cache keys, and many protocols prescribe them.
    private var protectsPassword: Bool {
        let line = String(decoding: view.file.lineBytes(view.line(pattern.lowerBound)), as: UTF8.self).lowercased()
        return line.contains("passw") && !["hmac", "digest_auth", "realm"].contains(where: { line.contains($0) })
    }
}

extension SourceFile {
    private static let waivers: [String] = [
        "nosec", "noqa: s", "nolint:gosec", "nosemgrep", "nosonar", "eslint-disable", "rubocop:disable security",
        "shellcheck disable", "lgtm[", "disable=eval-used", "disable=exec-used", "flawfinder: ignore",
        "swiftlint:disable", "swift-format-ignore", "biome-ignore", "allowlist secret", "gitleaks:allow",
    ]

    /// Whether a comment on the line, or on the one before, waives another security linter's finding there.
    func hasWaiver(at offset: Int) -> Bool {
        let line = line(at: offset)
        return (max(1, line - 1)...line).contains { number in
            let text = lineBytes(number).suffix(300).map(Ascii.lowercased)
            let isComment = text.first { !Ascii.isSpace($0) }.map { "#/".utf8.contains($0) } == true
            return (number == line || isComment) && Self.waivers.contains { ByteSearch.contains($0, in: text) }
        }
    }
}
