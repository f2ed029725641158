import ArgumentParser
import FoundationEssentials
import Node
import Providers

extension ProvidersCommand {
    struct ImportPrices: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "import-prices",
            abstract: "Convert LiteLLM's price list to a file for the setting providers_prices.",
            discussion: "Needs no running node. Prices in the configuration take precedence over imported ones.")

        private static let examplesPerReason = 3

        @Argument(help: "LiteLLM's model_prices_and_context_window.json.") var file: String
        @Option(help: "File to write (default: standard output).") var to: String?
        @Flag(help: "Replace the file even if it was edited after its import.") var force = false
        @Flag(help: "Name every skipped entry.") var verbose = false

        func run() throws {
            guard let data = FileManager.default.contents(atPath: file) else {
                throw CommandFailure(code: .usage, message: "cannot read \(file)")
            }
            let imported: LiteLLMImport
            do throws(PriceListError) {
                imported = try LiteLLMImport(Array(data))
            } catch {
                throw CommandFailure(code: .usage, message: "\(file) \(error)")
            }
            for reason in LiteLLMImport.SkipReason.allCases {
                guard let names = imported.skipped[reason] else { continue }
                let shown = verbose ? names[...] : names.prefix(Self.examplesPerReason)
                let more = shown.count < names.count ? ", and more (see --verbose)" : ""
                Terminal.error("skipped \(names.count) (\(reason.rawValue)): \(shown.joined(separator: ", "))\(more)")
            }
            guard imported.prices.count > 0 else {
                throw CommandFailure(code: .usage, message: "\(file) has no prices in LiteLLM's format")
            }
            if let to {
                try write(imported.prices, to: to)
            } else {
                Terminal.output(imported.prices.text)
            }
            Terminal.error("imported \(imported.prices.count); to use them, set providers_prices and send SIGHUP")
        }

        private func write(_ prices: PriceList, to path: String) throws {
            var prices = prices
            if !force, FileManager.default.fileExists(atPath: path) {
                let bytes = Array(FileManager.default.contents(atPath: path) ?? Data())
                guard let previous = try? PriceList(reading: bytes), !previous.isEdited else {
                    throw CommandFailure(
                        code: .failed,
                        message: "\(path) was edited, or is not an imported price list. "
                            + "Move your own prices to the configuration, then replace the file with --force.")
                }
                let kept = prices.keepMissingEntries(of: previous)
                if kept > 0 { Terminal.error("kept \(kept) from the previous import that this list has no price for") }
            }
            do {
                try (prices.text + "\n").write(toFile: path, atomically: true, encoding: .utf8)
            } catch {
                throw CommandFailure(
                    code: .failed, message: "cannot write \(path): check the directory and its permissions")
            }
        }
    }
}
