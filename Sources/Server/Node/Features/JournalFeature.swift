import APICore
import APISupport
import Orchestration
import Storage
import TaskAPI

/// The settings under `journal`.
struct JournalSettings: SettingGroup {
    static let all: [Setting] = [
        Setting(
            key: "journal.record_prompts", kind: .flag, standard: "false",
            meaning: "Store the prompts and responses of agents' model calls in the journal, after redaction."),
        Setting(
            key: "journal.stream_drafts", kind: .flag, standard: "false",
            meaning:
                "Stream the model text of built-in and MCP agents before it is validated. journal.record_prompts implies it."
        ),
        Setting(
            key: "journal.resume_days", kind: .integer(14...3_650), standard: "\(JournalPolicy().resumeDays)",
            meaning: "How long PostgreSQL keeps the unredacted checkpoints of a failed task, so that it can be resumed."
        ),
        Setting(
            key: "journal.fold_after_seconds", kind: .integer(0...3_600), standard: "20",
            meaning: "How long a waiting task keeps its checkpoints and stream in memory before they move to disk."),
    ]

    let foldDelay: Duration
    private(set) var policy = JournalPolicy()
    private(set) var streamsDrafts = false

    init(_ reader: inout SettingReader, files: SettingFiles) {
        foldDelay = .seconds(reader.integer("journal.fold_after_seconds") as Int)
        policy.recordsPrompts = reader.flag("journal.record_prompts")
        streamsDrafts = reader.flag("journal.stream_drafts") || policy.recordsPrompts
        reader.show("journal.stream_drafts", as: "\(streamsDrafts)")
        policy.resumeDays = reader.integer("journal.resume_days")
    }
}

/// Serves journals, writes their entries to PostgreSQL, and reads the checkpoints of resumed tasks from it.
struct JournalFeature: NodeFeature {
    let routeGroups: [any RouteGroup]
    let duties: [LeaderDuty]
    let services: [BackgroundService]
    private let monitor: ConversationMonitor

    var health: [ComponentHealth] { [monitor.health.component] }

    init(_ settings: JournalSettings, on node: NodeParts, api: BaseAPI) {
        let journal = node.journal
        routeGroups = [
            JournalRoutes(
                api.context, tasks: api.tasks, journal: JournalReader(cluster: node.cluster, recorder: journal),
                files: node.files),
            ResumeRoute(api.context, commands: api.commands, journal: journal),
            ConversationRoutes(api.context, submission: api.submission, journal: journal),
            CustomerRoutes(api.context, submission: api.submission, journal: journal),
        ]
        let restorer = journal.store.map {
            CheckpointRestorer(cluster: node.cluster, store: $0, policy: journal.policy)
        }
        let folder = HistoryFolder(
            cluster: node.cluster, delay: settings.foldDelay, dataDirectory: node.configuration.dataFolder,
            registry: node.registry)
        let loader = ConversationLoader(
            cluster: node.cluster, store: journal.conversations, registry: node.registry, logger: node.logger)
        monitor = ConversationMonitor(cluster: node.cluster, loader: loader)
        monitor.register(in: node.registry)
        duties = (restorer?.duties ?? []) + folder.duties + [loader.duty] + Self.conversationDuties(on: node, api: api)
        services = [BackgroundService(from: .beforeListening, journal.run)]
    }

    private static func conversationDuties(on node: NodeParts, api: BaseAPI) -> [LeaderDuty] {
        let store = node.journal.conversations
        let sweeper = store.map { ConversationSweeper(cluster: node.cluster, store: $0) }
        return [
            ConversationArchiver(cluster: node.cluster, store: store, registry: node.registry, logger: node.logger)
                .duty,
            ErasedTaskCopies(tasks: api.tasks, files: node.files).duty,
            CustomerEraser(
                cluster: node.cluster, files: node.files, store: store, maintenance: node.stores?.maintenance,
                registry: node.registry
            ).duty,
        ] + (sweeper?.duties ?? [])
    }
}
