import ArgumentParser

struct StatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show which cluster the commands use, and its status.",
        discussion: "Prints the cluster's URL, and then does what amas cluster status does.")
    @OptionGroup var options: ClientOptions

    func run() async throws {
        let urls = options.urlsOrLogin.joined(separator: ", ")
        if !urls.isEmpty { Terminal.error("cluster \(urls)\(options.usesDevNode ? " (amas dev)" : "")") }
        var status = ClusterCommand.Status()
        status.options = options
        try await status.run()
    }
}
