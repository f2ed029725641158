/// A task as the clients of a soak submit it. Each has a text of its own: what is the same the cluster keeps once.
struct SoakTask: Encodable, Sendable {
    enum End: Sendable {
        case completed, failed
        /// Waits for a person, and is cancelled.
        case cancelled
        /// Waits for a person until its time is up: a dead letter.
        case late
    }

    struct Plan: Encodable, Sendable {
        struct Step: Encodable, Sendable {
            let id = "look"
            let agent = "code_analysis"
            let requiresApproval = true

            private enum CodingKeys: String, CodingKey {
                case id, agent
                case requiresApproval = "requires_approval"
            }
        }

        let steps = [Step()]
    }

    let end: End
    let title: String
    let type: String
    let parameters: [String: String]
    let plan: Plan?
    let deadlineSeconds: Double?

    private enum CodingKeys: String, CodingKey {
        case title, parameters, plan
        case type = "task_type"
        case deadlineSeconds = "deadline_seconds"
    }

    private init(_ end: End, _ number: Int, _ type: String, _ parameters: [String: String]) {
        self.end = end
        title = "Soak \(number)"
        self.type = type
        self.parameters = parameters
        let waits = end == .cancelled || end == .late
        plan = waits ? Plan() : nil
        deadlineSeconds = end == .late ? 0.001 : nil
    }

    static func late(_ number: Int) -> SoakTask {
        SoakTask(.late, number, "code_analysis", ["code": code(number, lines: 1)])
    }

    /// Of forty in a row two are cancelled, two are late, two fail, and one has many times the size of the others.
    init(_ number: Int) {
        self =
            switch number % 40 {
            case 0, 20: SoakTask(.cancelled, number, "code_analysis", ["code": Self.code(number, lines: 1)])
            case 5, 25: .late(number)
            case 10, 30: SoakTask(.failed, number, "data_analysis", ["data": "no JSON: \(number)", "format": "json"])
            case 15: SoakTask(.completed, number, "code_analysis", ["code": Self.code(number, lines: 700)])
            case 1...4: SoakTask(.completed, number, "data_analysis", ["data": Self.table(number, rows: 300)])
            case 6...14: SoakTask(.completed, number, "data_analysis", ["data": Self.table(number, rows: 10)])
            case 16...19:
                SoakTask(.completed, number, "api_design", ["title": "Shop \(number)", "resources": Self.resources])
            default: SoakTask(.completed, number, "code_analysis", ["code": Self.code(number, lines: 10)])
            }
    }

    private static let resources = "orders: {number: string, total: number, note: text?, status: [open, paid]}"

    private static func code(_ number: Int, lines: Int) -> String {
        (0..<lines).map { "let value\($0) = \(number + $0)  // TODO: say what it is\n" }.joined()
    }

    private static func table(_ number: Int, rows: Int) -> String {
        "order,region,amount\n"
            + (0..<rows).map { "\(number)-\($0),\($0 % 3 == 0 ? "north" : "south"),\((number + $0 * 37) % 997)\n" }
            .joined()
    }
}
