import AnalysisKit
import JSON
import TextEncoding

/// A reasoner's answer, checked. What does not fit is no answer.
struct ReasoningReply {
    var summary: String
    var report: String
    var recommendations: [String]
    var keyFindings: [String]
    var confidence: Double

    static let schema: JSONValue = [
        "type": "object",
        "additionalProperties": false,
        "required": ["summary", "report", "recommendations", "key_findings", "confidence"],
        "properties": [
            "summary": ["type": "string"],
            "report": ["type": "string"],
            "recommendations": ["type": "array", "items": ["type": "string"]],
            "key_findings": ["type": "array", "items": ["type": "string"]],
            "confidence": ["type": "number", "minimum": 0, "maximum": 1],
        ],
    ]

    /// Why an answer cannot be used, in words for the model and for people.
    struct Misfit: Error {
        var reason: String
    }

    /// Reads an answer. Many models put words, thoughts or a code fence around the object that they were asked for.
    init(text: String, limits: Limits) throws(Misfit) {
        guard text.utf8.count <= limits.replyBytes else {
            throw Misfit(reason: "it is longer than \(limits.replyBytes) bytes")
        }
        guard let answer = EmbeddedObject.first(in: text, having: "report") else {
            throw Misfit(reason: "there is no valid JSON object in it")
        }
        func words(_ name: String) throws(Misfit) -> String {
            guard let text = answer[name]?.stringValue?.trimmed, !text.isEmpty else {
                throw Misfit(reason: "'\(name)' must be a string that says something")
            }
            return text
        }
        func list(_ name: String) throws(Misfit) -> [String] {
            let texts = answer[name]?.arrayValue?.map(\.stringValue)
            guard let texts, !texts.contains(nil) else { throw Misfit(reason: "'\(name)' must be an array of strings") }
            return texts.compactMap(\.self)
        }
        summary = try words("summary")
        report = try words("report")
        // A placeholder for the report does not spoil a good summary.
        if !Self.isProse(report) { report = summary }
        recommendations = try list("recommendations")
        keyFindings = try list("key_findings")
        guard let confidence = answer["confidence"]?.numberValue, (0...1).contains(confidence) else {
            throw Misfit(reason: "'confidence' must be a number from 0 to 1")
        }
        self.confidence = confidence
    }

    /// Rejects a well-formed response that says nothing, or that refers to findings which do not exist.
    func check(citing known: Set<String>, instruction: String) throws(Misfit) {
        for (name, text) in [("summary", summary), ("report", report)]
        where !Self.isProse(text) || instruction.contains(text) {
            throw Misfit(reason: "'\(name)' must say something about the evidence")
        }
        guard keyFindings.allSatisfy(known.contains) else {
            throw Misfit(reason: "'key_findings' must have only ids from the evidence")
        }
    }

    /// Two words, or a few letters of a script that is written without spaces.
    fileprivate static func isProse(_ text: String) -> Bool {
        text.split { !$0.isLetter }.count { $0.count > 1 } >= 2 || text.count { $0.isLetter && !$0.isASCII } >= 4
    }
}

extension ReasoningReply {
    /// The final answer of an agent with MCP tools.
    init(plain text: String) throws(Misfit) {
        guard !text.trimmed.isEmpty else { throw Misfit(reason: "it has no text") }
        (summary, report) = (AgentResult.summary(of: text), text.trimmed)
        (recommendations, keyFindings, confidence) = ([], [], 1)
    }
}

extension AgentResult {
    /// Takes over a reasoner's answer, or keeps what the synthesiser composed; the attempts and the cost are kept
    /// either way.
    ///
    /// The findings and recommendations of the tools stay: an answer can put findings first, and add recommendations.
    mutating func apply(_ course: ReasoningLoop.Course, limits: Limits) {
        attempts = course.attempts
        tokens = course.tokens
        costMicroUSD = course.costMicroUSD
        safety.flags = course.flags + course.patchFlags
        modelError = course.failure
        if course.failure != nil {
            qualityScore = Scores.rounded(
                qualityScore * (course.isRejected ? Scores.rejectedOutputFactor : Scores.missingModelFactor))
        }
        guard let reply = course.reply else { return }
        provider = course.provider
        model = course.model
        summary = SecretScanner.masked(SafeMarkdown.sanitised(reply.summary))
            .followed(by: coverage?.warning, limitBytes: limits.summaryBytes)
        let words = SecretScanner.masked(SafeMarkdown.sanitised(reply.report))
        // The evidence stays below, within what is left: a reader can check what the model says.
        // Once more, for the cut may have left code open.
        let evidence =
            output.isEmpty
            ? "" : "\n\n---\n\n" + output.replacing("_Composed from the evidence", with: "_From here on composed from the evidence")
        let room = evidence.isEmpty ? limits.reportBytes : limits.reportBytes * 2 / 3
        output = SafeMarkdown.sanitised(words.shortened(toBytes: room, atLine: true)) + evidence
        for text in reply.recommendations.filter(ReasoningReply.isProse).prefix(limits.recommendations) {
            let recommendation = SecretScanner.masked(SafeMarkdown.sanitised(text.trimmed))
            if !recommendations.contains(recommendation) { recommendations.append(recommendation) }
        }
        confidence = Scores.rounded(min(confidence, reply.confidence))
        let places = Dictionary(
            reply.keyFindings.enumerated().map { ($1, $0) }, uniquingKeysWith: { first, _ in first })
        let keyed = findings.filter { places[$0.id] != nil }
            .sorted { (places[$0.id] ?? 0) < (places[$1.id] ?? 0) }
        findings = keyed + findings.filter { places[$0.id] == nil }
    }
}
