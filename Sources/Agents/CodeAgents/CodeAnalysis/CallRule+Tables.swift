import AnalysisKit

extension CallRule {
    static let swift: [CallRule] = [
        CallRule(
            "swift.force-try", [.swift], "try !", .info, cwe: 248, "Forced try",
            "An error here crashes the process.", fix: "Handle the error or propagate it to the caller.", inTests: false
        ),
        CallRule(
            "swift.force-cast", [.swift], "as !", .info, cwe: 704, "Forced cast",
            "A value of another type here crashes the process.", fix: "Use a conditional cast and handle the failure.",
            inTests: false),
        CallRule(
            "swift.unsafe-bit-cast", [.swift], "unsafeBitCast (", .info, cwe: 843, "Reinterpreted bits",
            "The compiler no longer checks that the value is one of that type.",
            fix: "Convert by initialisers, or bind memory to its type."),
        CallRule(
            "swift.unowned-unsafe", [.swift], "unowned ( unsafe )", .info, cwe: 416, "Unchecked unowned reference",
            "Access after the object is deallocated is undefined behaviour.",
            fix: "Use weak, or unowned without (unsafe)."),
        CallRule(
            "swift.weak-hash", [.swift], "Insecure . *", .low, cwe: 327, "Broken hash function",
            "MD5 and SHA-1 are vulnerable to collision attacks.", fix: "Use SHA-256 or better."),
        CallRule(
            "swift.shell", [.swift], "system (", .high, cwe: 78, "Shell command",
            "An attacker who controls part of the string can run commands.",
            fix: "Run the program directly with an argument list.",
            when: .notLiteral(argument: 0)),
    ]

    static let python: [CallRule] = [
        CallRule(
            "python.eval", [.python], "eval (", .high, cwe: 95, "Dynamic code evaluation",
            "An attacker who controls part of the string can run code.",
            fix: "Parse the value, for example with ast.literal_eval.",
            when: .notLiteral(argument: 0)),
        CallRule(
            "python.exec", [.python], "exec (", .high, cwe: 95, "Dynamic code execution",
            "An attacker who controls part of the string can run code.", fix: "Call functions by name from a table.",
            when: .notLiteral(argument: 0)),
        CallRule(
            "python.os-system", [.python], "os . system (", .high, cwe: 78, "Shell command",
            "The string is interpreted by a shell.", fix: "Use subprocess.run with an argument list.",
            when: .notLiteral(argument: 0)),
        CallRule(
            "python.os-popen", [.python], "os . popen (", .high, cwe: 78, "Shell command",
            "The string is interpreted by a shell.", fix: "Use subprocess.run with an argument list."),
        CallRule(
            "python.shell-true", [.python], "subprocess . * (", .high, cwe: 78, "Process started through a shell",
            "Special characters in an argument become commands.", fix: "Drop shell=True and pass an argument list.",
            when: .contains(pieces("shell = True"))),
        CallRule(
            "python.pickle", [.python], "pickle . loads (", .medium, cwe: 502, "Unpickled data",
            "Loading a pickle runs whatever code its author put there.", fix: "Use JSON or another plain format."),
        CallRule(
            "python.pickle", [.python], "pickle . load (", .medium, cwe: 502, "Unpickled data",
            "Loading a pickle runs whatever code its author put there.", fix: "Use JSON or another plain format."),
        CallRule(
            "python.marshal", [.python], "marshal . loads (", .medium, cwe: 502, "Unmarshalled data",
            "The format is not safe for untrusted data.", fix: "Use JSON or another plain format."),
        CallRule(
            "python.yaml-load", [.python], "yaml . load (", .high, cwe: 502, "YAML loaded with constructors",
            "Tags in the document can create objects of any class.", fix: "Use yaml.safe_load.",
            when: .unsafeLoader),
        CallRule(
            "python.mktemp", [.python], "tempfile . mktemp (", .medium, cwe: 377, "Insecure temporary file name",
            "Another process can create the file first.", fix: "Use tempfile.mkstemp or NamedTemporaryFile."),
        CallRule(
            "python.weak-hash", [.python], "hashlib . md5 (", .low, cwe: 327, "Broken hash function",
            "MD5 is vulnerable to collision attacks.", fix: "Use hashlib.sha256.", when: .lacks(["usedforsecurity"])),
        CallRule(
            "python.weak-hash", [.python], "hashlib . sha1 (", .low, cwe: 327, "Broken hash function",
            "SHA-1 is vulnerable to collision attacks.", fix: "Use hashlib.sha256.", when: .lacks(["usedforsecurity"])),
        CallRule(
            "python.no-verify", [.python], "verify = False", .high, cwe: 295, "Certificate verification disabled",
            "An on-path attacker can read and modify the traffic.", fix: "Leave verification on; give a CA file.",
            when: .argumentOf([
                "get", "post", "put", "patch", "delete", "head", "options", "request", "send", "stream", "Client",
                "AsyncClient", "Session", "client", "resource",
            ])),
        CallRule(
            "python.debug-server", [.python], ". run (", .medium, cwe: 489, "Server in debug mode",
            "Anyone who can reach the debugger can run code.",
            fix: "Read the debug flag from the environment, off by default.",
            when: .contains(pieces("debug = True"))),
    ]

    static let script: [CallRule] = [
        CallRule(
            "script.eval", [.javascript, .typescript], "eval (", .high, cwe: 95, "Dynamic code evaluation",
            "An attacker who controls part of the string can run code.", fix: "Use JSON.parse or a table of functions.",
            when: .notLiteral(argument: 0)),
        CallRule(
            "script.new-function", [.javascript, .typescript], "new Function (", .high, cwe: 95,
            "Function built from a string",
            "An attacker who controls part of the string can run code.", fix: "Use a table of functions."),
        CallRule(
            "script.exec", [.javascript, .typescript], "child_process . exec (", .high, cwe: 78, "Shell command",
            "The string is interpreted by a shell.", fix: "Use execFile or spawn with an argument list.",
            when: .notLiteral(argument: 0)),
        CallRule(
            "script.exec", [.javascript, .typescript], "execSync (", .high, cwe: 78, "Shell command",
            "The string is interpreted by a shell.", fix: "Use execFileSync with an argument list.",
            when: .notLiteral(argument: 0)),
        CallRule(
            "script.exec", [.javascript, .typescript], "exec (", .high, cwe: 78, "Shell command built from strings",
            "The string is interpreted by a shell.", fix: "Use execFile with an argument list.",
            when: .fileMentions(["child_process", "shelljs"])),
        htmlSink(". innerHTML ="), htmlSink(". innerHTML +="), htmlSink(". outerHTML ="), htmlSink(". outerHTML +="),
        htmlSink(". srcdoc ="), htmlSink(". insertAdjacentHTML ("), htmlSink(". createContextualFragment ("),
        htmlSink(". setHTMLUnsafe ("), htmlSink(". html ("), htmlSink(". bypassSecurityTrustHtml ("),
        documentWrite("document . write ("), documentWrite("document . writeln ("),
        documentWrite(". document . write ("),
        CallRule(
            "script.dangerous-html", [.javascript, .typescript], "dangerouslySetInnerHTML", .medium, cwe: 79,
            "HTML set from a string", "Markup in the text becomes part of the page.", fix: "Sanitise the markup."),
        CallRule(
            "script.no-verify", [.javascript, .typescript], "rejectUnauthorized : false", .high, cwe: 295,
            "Certificate verification disabled", "An on-path attacker can read and modify the traffic.",
            fix: "Leave verification on; give a CA file."),
        CallRule(
            "script.weak-hash", [.javascript, .typescript], "createHash (", .low, cwe: 327, "Broken hash function",
            "MD5 and SHA-1 are vulnerable to collision attacks.", fix: "Use sha256.",
            when: .literal(["'md5'", "\"md5\"", "'sha1'", "\"sha1\""])),
        CallRule(
            "script.timeout-text", [.javascript, .typescript], "setTimeout (", .medium, cwe: 95,
            "Timer with a code string",
            "The string is evaluated as code.", fix: "Pass a function.", when: .built),
    ]

    private static func htmlSink(_ pattern: String) -> CallRule {
        CallRule(
            "script.inner-html", [.javascript, .typescript], pattern, .medium, cwe: 79, "HTML set from a string",
            "Markup in the text becomes part of the page.", fix: "Use textContent, or sanitise the markup.")
    }

    private static func documentWrite(_ pattern: String) -> CallRule {
        CallRule(
            "script.document-write", [.javascript, .typescript], pattern, .medium, cwe: 79,
            "HTML written to the page", "Markup in the text becomes part of the page.", fix: "Use DOM functions.",
            when: .notLiteral(argument: 0))
    }

    static let go: [CallRule] = [
        CallRule(
            "go.shell", [.go], "exec . Command (", .high, cwe: 78, "Shell command",
            "The string is interpreted by a shell.", fix: "Run the program directly with an argument list.",
            when: .literal(["\"sh\"", "\"bash\"", "\"/bin/sh\"", "\"/bin/bash\""])),
        CallRule(
            "go.no-verify", [.go], "InsecureSkipVerify : true", .high, cwe: 295, "Certificate verification disabled",
            "An on-path attacker can read and modify the traffic.", fix: "Leave verification on; set RootCAs."),
        CallRule(
            "go.weak-hash", [.go], "md5 . *", .low, cwe: 327, "Broken hash function",
            "MD5 is vulnerable to collision attacks.", fix: "Use crypto/sha256."),
        CallRule(
            "go.weak-hash", [.go], "sha1 . *", .low, cwe: 327, "Broken hash function",
            "SHA-1 is vulnerable to collision attacks.", fix: "Use crypto/sha256."),
        CallRule(
            "go.unsafe-pointer", [.go], "unsafe . Pointer (", .info, cwe: 704, "Pointer outside the type system",
            "The compiler and collector no longer know what it points to.", fix: "Use typed memory."),
        CallRule(
            "go.template-html", [.go], "template . HTML (", .medium, cwe: 79, "Text passed as safe HTML",
            "It is not escaped.", fix: "Let the template escape it.", when: .notLiteral(argument: 0)),
    ]

    static let rust: [CallRule] = [
        CallRule(
            "rust.unsafe", [.rust], "unsafe {", .info, cwe: 119, "Unsafe block",
            "The compiler does not check memory safety here.",
            fix: "Use a safe interface, or add a comment that explains why the block is safe."),
        CallRule(
            "rust.unsafe", [.rust], "unsafe fn", .info, cwe: 119, "Unsafe function",
            "Memory safety depends on every caller.", fix: "Check the requirements inside, or document them."),
        CallRule(
            "rust.transmute", [.rust], "transmute (", .info, cwe: 843, "Reinterpreted bits",
            "The compiler no longer checks that the value is one of that type.", fix: "Convert with From, as or bytes."),
        CallRule(
            "rust.transmute", [.rust], "mem :: transmute", .info, cwe: 843, "Reinterpreted bits",
            "The compiler no longer checks that the value is one of that type.", fix: "Convert with From, as or bytes."),
        CallRule(
            "rust.unchecked-text", [.rust], "from_utf8_unchecked (", .info, cwe: 20, "Unchecked UTF-8 conversion",
            "A string that is not valid UTF-8 is undefined behaviour.", fix: "Use from_utf8."),
        CallRule(
            "rust.unchecked-index", [.rust], ". get_unchecked (", .info, cwe: 125, "Index not checked",
            "Reading outside of the slice is undefined.", fix: "Use get or indexing."),
        CallRule(
            "rust.no-verify", [.rust], ". danger_accept_invalid_certs ( true", .high, cwe: 295,
            "Certificate verification disabled", "An on-path attacker can read and modify the traffic.",
            fix: "Leave verification on; add a root certificate."),
        CallRule(
            "rust.shell", [.rust], "Command :: new (", .high, cwe: 78, "Shell command",
            "The string is interpreted by a shell.",
            fix: "Run the program directly with an argument list.",
            when: .literal(["\"sh\"", "\"bash\"", "\"/bin/sh\"", "\"/bin/bash\""])),
    ]

    static let java: [CallRule] = [
        CallRule(
            "java.exec", [.java], "Runtime . getRuntime ( ) . exec (", .high, cwe: 78, "Command run from a string",
            "An attacker who controls part of the string can run commands.",
            fix: "Use ProcessBuilder with an argument list.",
            when: .notLiteral(argument: 0)),
        CallRule(
            "java.exec", [.java], "* . exec (", .high, cwe: 78, "Command built from strings",
            "An attacker who controls part of the string can run commands.",
            fix: "Use ProcessBuilder with an argument list.",
            when: .built),
        CallRule(
            "java.read-object", [.java], ". readObject (", .medium, cwe: 502, "Deserialised object",
            "Untrusted data can run code during deserialisation.",
            fix: "Use a plain format, or an object input filter.",
            when: .fileMentions(["ObjectInputStream", "XMLDecoder"])),
        CallRule(
            "java.weak-hash", [.java], "MessageDigest . getInstance (", .low, cwe: 327, "Broken hash function",
            "MD5 and SHA-1 are vulnerable to collision attacks.", fix: "Use SHA-256.",
            when: .literal(["\"md5\"", "\"sha1\"", "\"sha-1\""])),
        CallRule(
            "java.weak-cipher", [.java], "Cipher . getInstance (", .high, cwe: 327, "Broken cipher",
            "DES, RC4 and ECB mode do not provide confidentiality.", fix: "Use AES/GCM/NoPadding.",
            when: .weakCipher),
        CallRule(
            "java.no-verify", [.java], "ALLOW_ALL_HOSTNAME_VERIFIER", .high, cwe: 295, "Host name not checked",
            "Any certificate is accepted for any host.", fix: "Use the default verifier."),
        CallRule(
            "java.stack-trace", [.java], ". printStackTrace ( )", .info, cwe: 209, "Stack trace printed",
            "It can expose internal details and bypasses the log.", fix: "Log the exception.", inTests: false),
    ]

    static let cFamily: [CallRule] = [
        unbounded("gets", .critical, cwe: 242, fix: "Use fgets with the size of the buffer."),
        unbounded("strcpy", .high, cwe: 120, fix: "Use snprintf or strlcpy with the size of the buffer."),
        unbounded("strcat", .high, cwe: 120, fix: "Use snprintf or strlcat with the size of the buffer."),
        unbounded("sprintf", .high, cwe: 120, fix: "Use snprintf with the size of the buffer."),
        unbounded("vsprintf", .high, cwe: 120, fix: "Use vsnprintf with the size of the buffer."),
        CallRule(
            "c.scanf", [.c, .cpp, .objectiveC], "scanf (", .high, cwe: 120, "Unbounded string input",
            "A longer word overruns the buffer.", fix: "Give a width: %63s.", when: .literal(["%s"])),
        CallRule(
            "c.system", [.c, .cpp, .objectiveC], "system (", .high, cwe: 78, "Shell command",
            "The string is interpreted by a shell.", fix: "Use posix_spawn with an argument list.",
            when: .notLiteral(argument: 0)),
        CallRule(
            "c.popen", [.c, .cpp, .objectiveC], "popen (", .high, cwe: 78, "Shell command",
            "The string is interpreted by a shell.", fix: "Use posix_spawn with an argument list.",
            when: .notLiteral(argument: 0)),
        CallRule(
            "c.format", [.c, .cpp, .objectiveC], "printf (", .high, cwe: 134, "Non-literal format string",
            "Format specifiers in the string can read and write memory.", fix: "Use a literal format: \"%s\".",
            when: .notLiteral(argument: 0)),
        CallRule(
            "c.format", [.c, .cpp, .objectiveC], "fprintf (", .high, cwe: 134, "Non-literal format string",
            "Format specifiers in the string can read and write memory.", fix: "Use a literal format: \"%s\".",
            when: .notLiteral(argument: 1)),
        CallRule(
            "c.mktemp", [.c, .cpp, .objectiveC], "mktemp (", .medium, cwe: 377, "Insecure temporary file name",
            "Another process can create the file first.", fix: "Use mkstemp."),
        CallRule(
            "c.mktemp", [.c, .cpp, .objectiveC], "tmpnam (", .medium, cwe: 377, "Insecure temporary file name",
            "Another process can create the file first.", fix: "Use mkstemp."),
        CallRule(
            "c.alloca", [.c, .cpp, .objectiveC], "alloca (", .info, cwe: 770, "Variable-size stack allocation",
            "A large size overflows the stack.", fix: "Use malloc with a limit.", when: .notLiteral(argument: 0)),
    ]

    private static func unbounded(_ name: String, _ severity: Severity, cwe: Int, fix: String) -> CallRule {
        CallRule(
            "c.\(name)", [.c, .cpp, .objectiveC], "\(name) (", severity, cwe: cwe, "\(name) has no bounds check",
            "Long input is written past the end of the buffer.", fix: fix)
    }

    static let others: [CallRule] = [
        CallRule(
            "php.eval", [.php], "eval (", .high, cwe: 95, "Dynamic code evaluation",
            "An attacker who controls part of the string can run code.", fix: "Use functions and data.",
            when: .notLiteral(argument: 0)),
        CallRule(
            "php.shell", [.php], "shell_exec (", .high, cwe: 78, "Shell command",
            "The string is interpreted by a shell.",
            fix: "Avoid it, or escapeshellarg every argument.", when: .notLiteral(argument: 0)),
        CallRule(
            "php.shell", [.php], "passthru (", .high, cwe: 78, "Shell command", "The string is interpreted by a shell.",
            fix: "Avoid it, or escapeshellarg every argument.", when: .notLiteral(argument: 0)),
        CallRule(
            "php.shell", [.php], "system (", .high, cwe: 78, "Shell command", "The string is interpreted by a shell.",
            fix: "Avoid it, or escapeshellarg every argument.", when: .notLiteral(argument: 0)),
        CallRule(
            "php.unserialize", [.php], "unserialize (", .medium, cwe: 502, "Deserialised object",
            "Untrusted data can run code during deserialisation.", fix: "Use json_decode.",
            when: .lacks(["'allowed_classes'", "\"allowed_classes\""])),
        CallRule(
            "ruby.eval", [.ruby], "eval (", .high, cwe: 95, "Dynamic code evaluation",
            "An attacker who controls part of the string can run code.", fix: "Use public_send with a table of names.",
            when: .notLiteral(argument: 0)),
        CallRule(
            "ruby.marshal", [.ruby], "Marshal . load (", .medium, cwe: 502, "Unmarshalled data",
            "Untrusted data can run code during deserialisation.", fix: "Use JSON."),
        CallRule(
            "ruby.system", [.ruby], "system (", .high, cwe: 78, "Shell command built from strings",
            "The string is interpreted by a shell.", fix: "Pass the arguments one by one.", when: .built),
        CallRule(
            "csharp.binary-formatter", [.csharp], "new BinaryFormatter", .medium, cwe: 502, "Deserialised object",
            "Untrusted data can run code during deserialisation.", fix: "Use System.Text.Json."),
        CallRule(
            "csharp.weak-hash", [.csharp], "MD5 . Create (", .low, cwe: 327, "Broken hash function",
            "MD5 is vulnerable to collision attacks.", fix: "Use SHA256."),
    ]
}
