import ArgumentParser
import JSON

/// The options of `amas task resume` that settle an unknown outcome.
struct SettlementOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The effect of this checkpoint has happened. Continue after it.", valueName: "name"))
    var happened: String?
    @Option(help: ArgumentHelp("The value for --happened. The default is null.", valueName: "json"))
    var value: String?
    @Option(help: ArgumentHelp("Call the function of this checkpoint again.", valueName: "name"))
    var runAgain: String?

    func validate() throws {
        if happened != nil, runAgain != nil { throw ValidationError("give either --happened or --run-again, not both") }
        guard let value else { return }
        if happened == nil { throw ValidationError("--value needs --happened") }
        if JSONValue.read(Array(value.utf8)) == nil {
            throw ValidationError("--value must be JSON; put a text in double quotes, as in --value '\"sent\"'")
        }
    }

    /// The field `settle` of the request.
    var json: JSONValue? {
        if let runAgain { return ["checkpoint": .string(runAgain), "outcome": "run_again"] }
        guard let happened else { return nil }
        let given = value.flatMap { JSONValue.read(Array($0.utf8)) }
        return ["checkpoint": .string(happened), "outcome": "happened", "value": given ?? .null]
    }
}
