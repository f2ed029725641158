import AnalysisKit
import Digests
import Integrations
import TextEncoding

/// Tries what commonly goes wrong with a signature, until one mistake explains it.
struct SignatureDiagnosis {
    struct Cause {
        var rule: Rule
        var evidence: String
        var isInBody = false
    }

    private let scheme: SignatureScheme
    private let request: RecordedRequest
    private let secret: String
    private let limits: Limits
    /// The values of the header: Standard Webhooks may send several, apart by blanks.
    private let given: [String]
    private let preamble: [UInt8]
    private let key: [UInt8]

    init(scheme: SignatureScheme, request: RecordedRequest, secret: String, limits: Limits) {
        (self.scheme, self.request, self.secret, self.limits) = (scheme, request, secret, limits)
        given = (request[scheme.header]?.value ?? "").split(separator: " ").map(String.init)
        preamble = scheme.preamble(
            identifier: scheme.identifierHeader.flatMap { request[$0]?.value } ?? "",
            time: scheme.timeHeader.flatMap { request[$0]?.value } ?? "")
        key = SignatureScheme.key(of: secret)
    }

    /// As the platform's documentation wants it.
    var isSigned: Bool {
        let code = KeyedHash.code(key: key, preamble + request.body)
        return given.contains { text in scheme.code(in: text).map { KeyedHash.areEqual($0, code) } ?? false }
    }

    func cause(_ interrupt: Interrupt) throws(AgentError) -> Cause {
        let codes = given.flatMap(Self.codes)
        func fits(_ code: [UInt8]) -> Bool { codes.contains { KeyedHash.areEqual($0, code) } }
        let shown = "\(scheme.header): \(given.first?.shortened(toBytes: 24) ?? "")"

        for algorithm in KeyedHash.Algorithm.allCases {
            try interrupt.check()
            guard fits(KeyedHash.code(algorithm, key: key, preamble + request.body)) else { continue }
            guard algorithm == .sha256 else {
                return Cause(rule: SignatureRules.algorithm, evidence: "\(shown) is \(algorithm.title)")
            }
            let form = "\(scheme.prefix)\(scheme.notation == .base64 ? "BASE64" : "HEXADECIMAL")"
            return Cause(rule: SignatureRules.notation, evidence: "\(shown) in place of \(form)")
        }
        if let text = signedText(fits) {
            return Cause(rule: SignatureRules.content, evidence: "\(shown) is the signature of \(text)")
        }
        if let form = try changedForm(fits, interrupt) {
            let evidence = "the signature fits the same body \(form)"
            return Cause(rule: SignatureRules.changed, evidence: evidence, isInBody: true)
        }
        if let form = secretForm(fits) {
            return Cause(rule: SignatureRules.secret, evidence: "\(shown) fits the secret \(form)")
        }
        if let length = request["Content-Length"].flatMap({ Int($0.value) }), length != request.body.count {
            let evidence = "Content-Length: \(length), and a body of \(request.body.count) bytes"
            return Cause(rule: SignatureRules.changed, evidence: evidence, isInBody: true)
        }
        // The length tells an algorithm also where the secret is another one.
        let length = codes.first?.count
        if let other = KeyedHash.Algorithm.allCases.first(where: { $0.length == length }), other != .sha256 {
            return Cause(rule: SignatureRules.algorithm, evidence: "\(shown) is as long as \(other.title)")
        }
        return Cause(rule: SignatureRules.mismatch, evidence: shown)
    }

    /// What a value of the header may mean, whatever stands before it.
    private static func codes(_ text: String) -> [[UInt8]] {
        var texts = [text]
        // A base64 text ends with = too, and has no so short a beginning.
        if let mark = text.firstIndex(where: { $0 == "=" || $0 == "," }), text[..<mark].count <= 7 {
            texts.append(String(text[text.index(after: mark)...]))
        }
        return texts.flatMap { [Hexadecimal.bytes($0), KeyedHash.bytes(base64: $0)].compactMap(\.self) }
    }

    private func signedText(_ fits: ([UInt8]) -> Bool) -> String? {
        guard scheme.content != .body else { return nil }
        let time = scheme.timeHeader.flatMap { request[$0]?.value } ?? ""
        let others = [
            ("the body alone", ""), ("TIME.BODY", "\(time)."), ("TIME:BODY", "\(time):"), ("TIME BODY", time),
        ]
        return others.first { fits(KeyedHash.code(key: key, Array($0.1.utf8) + request.body)) }?.0
    }

    private func changedForm(_ fits: ([UInt8]) -> Bool, _ interrupt: Interrupt) throws(AgentError) -> String? {
        let body = request.body
        guard body.count <= limits.web.rewrittenBodyBytes else { return nil }
        func fitsBody(_ body: [UInt8]) -> Bool { fits(KeyedHash.code(key: key, preamble + body)) }
        let text = String(decoding: body, as: UTF8.self)
        let lines = text.replacing("\r\n", with: "\n")
        let plain: [(name: String, bytes: [UInt8])] = [
            ("with a line break at its end", body + [Ascii.newline]),
            ("without the blanks at its ends", Array(text.trimmed.utf8)),
            ("with line breaks of one byte", Array(lines.utf8)),
            ("with line breaks of two bytes", Array(lines.replacing("\n", with: "\r\n").utf8)),
        ]
        if let form = plain.first(where: { fitsBody($0.bytes) }) { return form.name }
        return try JSONForms.name(of: body, interrupt: interrupt, where: fitsBody).map { "written \($0)" }
    }

    private func secretForm(_ fits: ([UInt8]) -> Bool) -> String? {
        let plain = secret.trimmed
        var others: [(name: String, key: [UInt8])] = [
            ("without the blanks around it", SignatureScheme.key(of: plain)),
            ("with a line break behind it", Array("\(secret)\n".utf8)),
            ("as it stands, prefix included", Array(secret.utf8)),
        ]
        if let inner = plain.unquoted { others.append(("without its quotes", SignatureScheme.key(of: inner))) }
        if let decoded = KeyedHash.bytes(base64: plain) { others.append(("decoded from base64", decoded)) }
        return others.first { fits(KeyedHash.code(key: $0.key, preamble + request.body)) }?.name
    }
}
