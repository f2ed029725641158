import ArgumentParser
import FoundationEssentials
import JSON
import Node
import Providers
import TextEncoding

/// Where a node's configuration comes from.
struct ConfigurationOptions: ParsableArguments {
    @Option(name: .long, help: "YAML configuration file.") var config: String?
    @Option(name: .long, help: "Override a setting: key=value, such as log.level=debug.") var set: [String] = []

    func load() throws(CommandFailure) -> NodeConfiguration {
        var yaml: String?
        if let config {
            guard let text = try? String(contentsOfFile: config, encoding: .utf8) else {
                throw CommandFailure(code: .usage, message: "cannot read \(config)")
            }
            yaml = text
        }
        let sources = ConfigurationSources(
            yaml: yaml, environment: ProcessInfo.processInfo.environment, overrides: set)
        var configuration = try NodeConfiguration.load(sources)
        configuration.file = config
        return configuration
    }
}

struct ConfigCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "config", abstract: "Check a node's configuration.",
        subcommands: [Check.self, Settings.self, KnownProviders.self])

    struct Check: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Validate the configuration and print the effective settings, with secrets masked.")
        @OptionGroup var options: ConfigurationOptions

        func run() throws {
            Terminal.output(try options.load().description)
        }
    }

    struct Settings: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List all settings with their environment variables, defaults and descriptions.")

        func run() {
            let rows = Setting.all.map { setting in
                [setting.key, setting.environmentName, setting.standard ?? "(must be set)", setting.meaning]
            }
            Terminal.output(Terminal.table([["SETTING", "ENVIRONMENT", "DEFAULT", "MEANING"]] + rows))
        }
    }
}

extension ConfigCommand {
    struct KnownProviders: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "providers",
            abstract: "Print the built-in provider catalogue.")
        @Argument(
            help: ArgumentHelp(
                "Print the setting providers for these values of amas dev --provider instead.",
                valueName: "id[:model][@url]"), transform: ProviderArgument.init)
        var providers: [ProviderArgument] = []

        func run() {
            guard providers.isEmpty else {
                let entries = JSONValue.array(providers.map(\.entry)).written()
                return Terminal.output("providers: \(String(decoding: entries, as: UTF8.self))")
            }
            Terminal.output(String(decoding: ProviderCatalogue.shippedFile, as: UTF8.self).trimmed)
        }
    }
}
