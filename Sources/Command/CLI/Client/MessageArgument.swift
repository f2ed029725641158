import ArgumentParser
import JSON

/// A message that is given on the command line.
enum MessageArgument {
    /// - Parameter argument: the message, or `-` for standard input.
    static func json(of argument: String, isJSON: Bool) throws -> [UInt8] {
        let text = argument == "-" ? try InputFile.text(argument) : argument
        let encoded = isJSON ? Array(text.utf8) : JSONValue.string(text).written()
        guard JSONValue.read(encoded) != nil else {
            throw ValidationError("the message is not JSON; leave out --json to send it as text")
        }
        return encoded
    }
}
