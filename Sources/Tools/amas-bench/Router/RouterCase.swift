/// What is measured of a gateway. The name is that of the model: behind each stand two providers, the first of which is as the
/// name says (`cluster/benchmarks/router/gateways.sh`).
enum RouterCase: String, CaseIterable, Sendable {
    case healthy
    /// Both are well, and the answer comes in pieces.
    case stream
    /// Both are healthy, and AMAS is called at `/v1/responses`. The others get a chat completion request.
    case responses
    /// Answers with status 500.
    case failing
    /// Takes the request and says nothing.
    case hanging

    func body(_ modelPrefix: String) -> String {
        let model =
            switch self {
            case .healthy, .stream, .responses: Self.healthy
            case .failing, .hanging: self
            }
        let rest = self == .stream ? #","stream":true"# : ""
        return
            #"{"model":"\#(modelPrefix)\#(model.rawValue)","messages":[{"role":"user","content":"\#(Self.prompt)"}]\#(rest)}"#
    }

    static let responsesBody: String = #"{"model":"\#(healthy.rawValue)","input":"\#(prompt)"}"#

    private static let prompt = "Which of the three members may fail, and what happens to the tasks that it had?"

    /// Before the first measurement: time enough for a gateway to leave a provider alone that does not answer.
    var settlingSeconds: Int {
        switch self {
        case .healthy, .stream, .responses, .failing: 2
        case .hanging: 10
        }
    }

    /// Part of the figures' names.
    var label: String { self == .healthy ? "" : "\(rawValue)_" }
}
