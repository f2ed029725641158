import AgentRuntime
import AnalysisKit
import Egress
import JSON

/// The texts that were found and could be read.
struct ResearchSources: Sendable {
    var pages: [ReadablePage] = []
    var hits: [(service: SearchService, page: ReadablePage)] = []
    /// Pages and services that were asked.
    var asked = 0
    var answered = 0
    /// Why the others have nothing to say.
    var problems: [(place: String, reason: String)] = []
    /// The first of them that may be over a little later.
    var passing: AgentError?
}

extension ToolContext {
    /// - Throws: only what ends the run.
    func read(pagesOf request: ResearchRequest) async throws(AgentError) -> ResearchSources {
        var sources = ResearchSources()
        let limits = limits
        var named: [(place: Int, page: ReadablePage)] = []
        for (place, page) in try await answers(to: request.pages.map(WebRequest.init), &sources) {
            let text = try await threads.run(deadline: deadline) { _ throws(AgentError) in
                ReadablePage(page, limits: limits)
            }
            if let text {
                named.append((place, text))
            } else {
                sources.problems.append((request.pages[place].description, "\(page.mediaType) cannot be read"))
            }
        }
        var linked: [ReadablePage] = []
        if request.followsLinks {
            var crawler = SiteCrawler(request, context: self)
            linked = try await crawler.pages(linkedFrom: named.map(\.page)).filter { !$0.passages.isEmpty }
        }
        for (place, page) in named {
            // A table of contents has no text of its own.
            if page.passages.isEmpty, page.links.isEmpty || linked.isEmpty {
                sources.problems.append((request.pages[place].description, "has no text without its scripts"))
            } else {
                sources.answered += 1
            }
        }
        sources.pages = named.map(\.page).filter { !$0.passages.isEmpty } + linked
        return sources
    }

    /// - Throws: what ends the run, and `invalidInput`.
    func search(_ request: ResearchRequest, _ arguments: JSONValue) async throws(AgentError) -> ResearchSources {
        var sources = ResearchSources()
        let limits = limits
        var questions: [WebRequest] = []
        for service in request.services {
            questions.append(try service.request(request.question, arguments, limits: limits))
        }
        for (place, page) in try await answers(to: questions, &sources) {
            let service = request.services[place]
            let hits = try await threads.run(deadline: deadline) { _ throws(AgentError) in
                service.hits(page, limits: limits)
            }
            if let hits {
                sources.hits += hits.map { (service, $0) }
                sources.answered += 1
            } else {
                sources.problems.append((questions[place].url.description, "gave no answer of \(service.title)"))
            }
        }
        return sources
    }

    /// - Returns: the good answers in the order of the requests, with their places there.
    private func answers(
        to requests: [WebRequest], _ sources: inout ResearchSources
    ) async throws(AgentError) -> [(place: Int, page: WebPage)] {
        let results = await fetch(requests)
        sources.asked += requests.count
        var pages: [(place: Int, page: WebPage)] = []
        for (place, result) in results.enumerated() {
            let address = requests[place].url.description
            switch result {
            case .success(let page) where page.status == 200: pages.append((place, page))
            case .success(let page): sources.problems.append((address, "answered \(page.status)"))
            case .failure(let error):
                if error.endsRun { throw error }
                sources.problems.append((address, "\(error)"))
                if error.mayPass { sources.passing = sources.passing ?? error }
            }
        }
        return pages
    }
}
