import ArgumentParser

extension ParsableCommand {
    /// The same name as ArgumentParser's default, which uses `String(describing:)`. That function searches all
    /// conformances of the program several times for each type, which would double the start time of a command.
    static var _commandName: String {
        if let name = configuration.commandName { return name }
        var name = ""
        for character in "\(Self.self)" {
            if character.isUppercase, !name.isEmpty { name += "-" }
            name += character.lowercased()
        }
        return name
    }
}
