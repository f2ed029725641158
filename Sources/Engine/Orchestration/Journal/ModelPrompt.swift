package import Providers

/// What a model was shown, for the journal.
package struct ModelPrompt: Sendable {
    package var request: ChatRequest
    /// The parameters that the provider did not get as the request has them.
    package var dropped: [String]

    package init(_ request: ChatRequest, dropped: [String] = []) {
        self.request = request
        self.dropped = dropped
    }
}
