import LoopbackServer

extension LoopbackConnection {
    /// Responds with the headers by which the CLI recognizes the API.
    func respondAsAPI(_ status: Int = 200, headers: [String] = [], _ body: String = "") throws {
        try respond(status, headers: headers + ["X-Request-Id: 1", "Cross-Origin-Resource-Policy: same-origin"], body)
    }
}
