/// Something that answers `POST …/chat/completions`: one of the gateways that are compared, or what all of them ask.
struct Gateway: Sendable {
    let name: String
    /// Up to the path of the OpenAI API.
    let url: String
    /// What stands before the name of every model.
    var modelPrefix = ""
    var mayFail = false
    var hasResponsesAPI: Bool = false

    /// Asked as each of the gateways asks it: what it needs by itself is not what they add.
    static func standIn(_ url: String) -> Gateway { Gateway(name: "the simulator", url: url) }

    func load(_ prompt: RouterCase, key: String) -> HTTPLoad {
        let isResponses = prompt == .responses && hasResponsesAPI
        return HTTPLoad(
            name: "\(name), \(prompt.rawValue)", url: url + (isResponses ? "/responses" : "/chat/completions"),
            body: isResponses ? RouterCase.responsesBody : prompt.body(modelPrefix),
            key: key,
            mayFail: mayFail)
    }
}
