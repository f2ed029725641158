import AnalysisKit

/// Reads the lines of one access log in one layout.
struct AccessLogParser {
    enum Syntax { case template, w3c, common, structured }

    private(set) var name: String
    /// What was inferred about the duration, or why there is none.
    private(set) var notes: [String] = []

    private let syntax: Syntax
    private var template: LogTemplate?
    private var trailing: TrailingDuration?
    private var structured = StructuredLog(isJSON: true)
    /// For durations that state no unit.
    private var unit: DurationUnit?
    /// Set for Docker's json-file logs, which wrap each line in an object.
    private var wrapper: JSONFlattener?

    init(name: String, template: LogTemplate, syntax: Syntax = .template) {
        (self.name, self.template, self.syntax) = (name, template, syntax)
    }

    init(name: String, isJSON: Bool) {
        (self.name, syntax, structured) = (name, .structured, StructuredLog(isJSON: isJSON))
    }

    /// A W3C extended log, which declares its fields.
    init() { (name, syntax) = ("w3c", .w3c) }

    var isStructured: Bool { syntax == .structured }

    /// Returns false if the line is not a request.
    /// - Parameter line: in writable memory.
    mutating func read(_ line: Bytes, into request: inout LoggedRequest) -> Bool {
        var line = line
        if wrapper != nil {
            guard let inner = Self.unwrap(line, &wrapper!) else { return false }
            line = inner
        }
        switch syntax {
        case .structured:
            guard structured.read(line, into: &request) else { return false }
        case .w3c:
            if line.at(0) == "#" {
                declareFields(line)
                return false
            }
            guard matchW3C(line, into: &request) else { return false }
        case .template, .common:
            guard let end = template?.match(line, into: &request) else { return false }
            if let trailing { request.duration = trailing.duration(in: line, from: end) }
        }
        if request.duration?.unit == nil { request.duration?.unit = unit }
        return true
    }

    /// The candidate that reads most of the sample, with its duration settled; nil if none reads a line.
    /// - Parameter unit: the task's unit for durations that state none.
    /// - Returns: also the share of the sample's lines that it reads.
    static func detect(
        among candidates: [AccessLogParser], sample: [UInt8], unit: DurationUnit?
    ) -> (parser: AccessLogParser, share: Double)? {
        var best: (parser: AccessLogParser, matches: Int, lines: Int)?
        for var candidate in candidates {
            if sample.starts(with: #"{"log":""#.utf8) { candidate.wrapper = JSONFlattener(pathLimit: 16) }
            var matches = 0
            let lines = forEachLine(of: sample) { line in
                var request = LoggedRequest()
                if candidate.read(line, into: &request) { matches += 1 }
            }
            // A specific layout wins although the general one also reads its few odd lines.
            if 2 * matches > 3 * (best?.matches ?? 0) { best = (candidate, matches, lines) }
        }
        guard let (chosen, matches, lines) = best else { return nil }
        var parser = chosen
        if parser.syntax == .common { parser.findTrailingDuration(in: sample, isExpected: unit != nil) }
        parser.settleUnit(in: sample, given: unit)
        return (parser, Double(matches) / Double(max(1, lines)))
    }

    private mutating func findTrailingDuration(in sample: [UInt8], isExpected: Bool) {
        var (text, ranges): ([UInt8], [(line: Range<Int>, end: Int, isGet: Bool)]) = ([], [])
        Self.forEachLine(of: sample) { whole in
            var request = LoggedRequest()
            guard let line = wrapper == nil ? whole : Self.unwrap(whole, &wrapper!),
                let end = template?.match(line, into: &request)
            else { return }
            ranges.append((text.count..<text.count + line.count, end, request.method.equals("GET")))
            text += line
        }
        let choice = text.withUnsafeBufferPointer { text in
            TrailingDuration.choose(
                in: ranges.map { (Bytes(rebasing: text[$0.line]), $0.end, $0.isGet) }, isExpected: isExpected)
        }
        switch choice {
        case .found(let found, let note):
            trailing = found
            if let note { notes.append("\(note); if that is wrong, give parameters.format.") }
        case .ambiguous(let example):
            notes.append(
                "The log is ambiguous: its unnamed numbers (such as \(example)) may be durations, sizes or counters. "
                    + "Give the server's format string as parameters.format.")
        case .none: break
        }
    }

    private mutating func settleUnit(in sample: [UInt8], given: DurationUnit?) {
        if isStructured, let producer = structured.producer {
            (name, structured.unit) = ("\(producer.name) JSON", given ?? producer.unit)
        }
        var values: [Double] = []
        Self.forEachLine(of: sample) { line in
            var request = LoggedRequest()
            if read(line, into: &request), let duration = request.duration, duration.unit == nil {
                values.append(duration.value)
            }
        }
        unit = given
        guard given == nil, !values.isEmpty else { return }
        let assumed = LoggedDuration.unit(of: values, isStructured: isStructured || syntax == .w3c)
        unit = assumed
        notes.append(
            "Durations without a unit were read as \(assumed); if that is wrong, give parameters.duration_unit.")
    }

    /// Works on a copy, because reading modifies lines. Returns the number of lines that are not empty or comments.
    @discardableResult
    private static func forEachLine(of sample: [UInt8], _ body: (Bytes) -> Void) -> Int {
        var copy = sample
        return copy.withUnsafeMutableBufferPointer { buffer in
            let text = Bytes(buffer)
            var (start, count) = (0, 0)
            while start < text.count {
                let end = text.position(of: Ascii.newline, from: start) ?? text.count
                let line = text.part(start, end > start && text[end - 1] == "\r" ? end - 1 : end)
                if !line.isEmpty, line[0] != "#" { count += 1 }
                body(line)
                start = end + 1
            }
            return count
        }
    }

    private static func unwrap(_ line: Bytes, _ wrapper: inout JSONFlattener) -> Bytes? {
        guard line.has(#"{"log":""#), wrapper.read(line), let first = wrapper.members.first else { return nil }
        return JSONFlattener.unescapeInPlace(first.value).withoutSpaces
    }

    private mutating func declareFields(_ line: Bytes) {
        guard line.has("#Fields:") else { return }
        let names = line.part(from: 8).text.lowercased().split(whereSeparator: \.isWhitespace).map(String.init)
        let isCloudFront = names.contains { $0.hasPrefix("x-edge") }
        let isIIS = names.contains("sc-win32-status") || names.contains("sc-substatus")
        let declared = LogTemplate(w3cFields: names, unit: isCloudFront ? .seconds : isIIS ? .milliseconds : nil)
        template = declared.namesRequests ? declared : nil
        name = isCloudFront ? "cloudfront" : isIIS ? "iis" : "w3c"
    }

    /// Fields are separated by tabs or by spaces, and may be quoted. Spaces inside them are replaced as IIS does.
    private func matchW3C(_ line: Bytes, into request: inout LoggedRequest) -> Bool {
        let writable = UnsafeMutableBufferPointer(mutating: line)
        if line.position(of: Ascii.tab) != nil {
            for index in writable.indices where writable[index] <= Ascii.space {
                writable[index] = writable[index] == Ascii.tab ? Ascii.space : UInt8(ascii: "+")
            }
        } else {
            var from = 0
            while let opening = line.position(of: Ascii.quote, from: from) {
                from = opening + 1
                guard opening == 0 || line[opening - 1] == " ", let closing = line.position(of: Ascii.quote, from: from)
                else { continue }
                for index in opening..<closing where line[index] == " " { writable[index] = UInt8(ascii: "+") }
                from = closing + 1
            }
        }
        return template?.match(line, into: &request) != nil
    }
}

extension AccessLogParser {
    /// The layouts that the `format` parameter allows; all of them without it.
    /// - Throws: `invalidInput` for an unknown name, or a format string without a request.
    static func candidates(format: String?) throws(AgentError) -> [AccessLogParser] {
        let common = [LogTemplate.prefixedCommon, .common].map {
            AccessLogParser(name: "common", template: $0, syntax: .common)
        }
        let json = AccessLogParser(name: "JSON", isJSON: true)
        let logfmt = AccessLogParser(name: "logfmt", isJSON: false)
        let known = LogTemplate.known.map { AccessLogParser(name: $0.name, template: $0.template) }
        guard let format else { return known + [AccessLogParser()] + common + [json, logfmt] }
        var named: [String: [AccessLogParser]] = Dictionary(grouping: known, by: \.name)
        for name in ["common", "combined", "nginx", "apache"] { named[name] = common }
        for name in ["w3c", "iis", "cloudfront"] { named[name] = [AccessLogParser()] }
        for name in ["json", "caddy", "traefik", "envoy", "istio", "nginx", "ingress-nginx", "cloudfront"] {
            named[name, default: []].append(json)
        }
        for name in ["logfmt", "heroku"] { named[name] = [logfmt] }
        if let parsers = named[format.lowercased()] { return parsers }
        let template = LogTemplate(format: format)
        guard template.namesRequests else {
            let message =
                "must be one of \(named.keys.sorted().joined(separator: ", ")), or an nginx or Apache format string "
                + "with $request, $request_uri, %r or %U"
            throw .invalidInput([FieldError(field: "parameters.format", message: message)])
        }
        return [AccessLogParser(name: "parameters.format", template: template)]
    }
}
