import ArgumentParser

extension ParsableCommand {
    /// Replaces ArgumentParser's default, which uses `String(describing:)`. That function searches all conformances of
    /// the program several times for each type. A type whose name has an acronym needs an explicit `commandName`.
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
