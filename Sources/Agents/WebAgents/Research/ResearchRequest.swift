import AnalysisKit
import Egress
import JSON
import TextEncoding

/// What a task wants to know, and where it should be looked up.
struct ResearchRequest: Sendable {
    /// Empty where only the pages are to be summed up.
    var question: String
    var pages: [EgressURL]
    var services: [SearchService]
    var followsLinks: Bool

    /// - Throws: `invalidInput`, naming the argument.
    init(_ arguments: JSONValue, limits: Limits) throws(AgentError) {
        question = arguments["question"]?.stringValue?.trimmed ?? ""
        followsLinks = arguments["follow_links"]?.boolValue ?? true
        pages = []
        var texts: [String] = arguments["target"]?.stringValue.map { [$0] } ?? []
        texts += arguments["pages"]?.stringValue?.split { $0.isWhitespace || $0 == "," }.map(String.init) ?? []
        guard texts.count <= limits.web.researchPages else {
            throw .invalidInput([
                FieldError(field: "parameters.pages", message: "are more than \(limits.web.researchPages)")
            ])
        }
        for text in texts {
            do throws(PolicyDenial) {
                let page = try EgressURL(text)
                if !pages.contains(page) { pages.append(page) }
            } catch {
                throw .invalidInput([
                    FieldError(field: "parameters.pages", message: "'\(text)' is not a valid URL: \(error)")
                ])
            }
        }
        if let names = arguments["search"]?.stringValue {
            services = []
            for name in names.lowercased().split(whereSeparator: { $0.isWhitespace || $0 == "," }) {
                guard let service = SearchService(rawValue: String(name)) else {
                    let known = SearchService.allCases.map(\.rawValue).joined(separator: ", ")
                    throw .invalidInput([
                        FieldError(field: "parameters.search", message: "'\(name)' is not one of \(known)")
                    ])
                }
                if !services.contains(service) { services.append(service) }
            }
        } else {
            // Whoever names pages wants to know what they say.
            services = pages.isEmpty ? SearchService.allCases : []
        }
        guard !question.isEmpty || !pages.isEmpty else {
            throw .invalidInput([FieldError(field: "parameters.question", message: "a question or a page is required")])
        }
        if Words.of(question).isEmpty { services = [] }
    }
}
