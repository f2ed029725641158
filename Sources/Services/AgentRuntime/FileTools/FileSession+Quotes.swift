import AnalysisKit
import Patches
import TextEncoding

// A model's findings and citations must quote the input as it is, without the model's own changes.
extension FileSession {
    private static let proseBytes = 600
    private static let titleBytes = 160
    private static let shortestQuoteBytes = 4

    static func prose(_ text: String) -> String { SecretScanner.masked(text.trimmed).shortened(toBytes: proseBytes) }

    func addFinding(_ arguments: FileToolArguments) async throws -> Response {
        guard let severity = Severity(rawValue: try arguments.text("severity").lowercased()) else {
            throw ToolRefusal("'severity' must be critical, high, medium, low or info")
        }
        let file = try await original(arguments)
        var places = try places(of: arguments.text("quote"), in: file)
        if let changedLines {
            places = places.filter { place in changedLines[file.path]?.contains { $0.overlaps(place) } == true }
        }
        guard let line = arguments.line("line") ?? (places.count > 1 ? nil : 1) else {
            throw ToolRefusal("the quote occurs \(places.count) times; add 'line'")
        }
        guard let nearest = places.map(\.lowerBound).min(by: { abs($0 - line) < abs($1 - line) }) else {
            throw ToolRefusal("this review is about the changed lines, and the quote has none")
        }
        let finding = ReportedFinding(
            rule: Finding.modelRule, severity: severity, certainty: .possible,
            title: Self.prose(try arguments.text("title")).shortened(toBytes: Self.titleBytes),
            description: Self.prose(arguments["description"] ?? ""),
            remediation: Self.prose(arguments["remediation"] ?? ""), path: file.path, line: nearest)
        return Response(text: "Added at line \(nearest).", change: .finding(finding))
    }

    func cite(_ arguments: FileToolArguments, number: Int) async throws -> Response {
        let file = try await original(arguments)
        let quote = try arguments.text("quote")
        _ = try places(of: quote, in: file)
        return Response(text: "Cite it as [Q\(number)].", change: .citation(path: file.path, quote: Self.prose(quote)))
    }

    /// The lines of each occurrence, counted from 1. White space is ignored.
    private func places(of quote: String, in file: ReadQuery.File) throws -> [ClosedRange<Int>] {
        let wanted = Array(quote.utf8).filter { !Ascii.isSpace($0) }
        guard wanted.count >= Self.shortestQuoteBytes else { throw ToolRefusal("the quote is too short") }
        var text: [UInt8] = []
        var lineOfByte: [Int32] = []
        for (number, line) in zip(Int32(1)..., try lines(of: file, with: Patch())) {
            text += line.filter { !Ascii.isSpace($0) }
            lineOfByte += repeatElement(number, count: text.count - lineOfByte.count)
        }
        let places = text.occurrences(of: wanted).map {
            Int(lineOfByte[$0.lowerBound])...Int(lineOfByte[$0.upperBound - 1])
        }
        guard !places.isEmpty else { throw ToolRefusal("the quote is not in the file; copy it without line numbers") }
        return places
    }
}

extension [UInt8] {
    /// They may overlap.
    func occurrences(of needle: [UInt8]) -> [Range<Int>] {
        var ranges: [Range<Int>] = []
        var start = 0
        while let offset = ByteSearch.first(needle, in: self[start...]) {
            ranges.append(start + offset..<start + offset + needle.count)
            start += offset + 1
        }
        return ranges
    }
}
