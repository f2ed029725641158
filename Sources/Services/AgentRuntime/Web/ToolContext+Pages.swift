public import AnalysisKit
public import Egress

extension ToolContext {
    /// Pages that are asked for at a time, so that a small server can bear it.
    private static let pagesAtATime = 4

    /// Asks for several pages.
    /// - Returns: one for each address; nil where there is no answer.
    /// - Throws: only what ends the run.
    public func answers(of addresses: [EgressURL]) async throws(AgentError) -> [WebPage?] {
        var answers = [WebPage?](repeating: nil, count: addresses.count)
        for start in stride(from: 0, to: addresses.count, by: Self.pagesAtATime) {
            let places = start..<min(start + Self.pagesAtATime, addresses.count)
            let results = await fetch(addresses[places].map(WebRequest.init))
            for (place, result) in zip(places, results) {
                switch result {
                case .success(let page): answers[place] = page
                case .failure(let error): if error.endsRun { throw error }
                }
            }
        }
        return answers
    }
}

extension WebPage {
    /// The page is gone, and not only for the moment.
    public var isGone: Bool { status == 404 || status == 410 }
}
