import AnalysisKit
import Egress
import JSON

extension NotionConnector {
    private static let page: Field = Field("page", .text, "The page's id.", required: true)
    private static let properties: Field = Field("properties", .object, "Values by property name.")
    private static let changes: [Field] = [
        page, Field("title", .text, "The new title."), Field("content", .markdown, "Replaces the page's content."),
        Field("in_trash", .flag, "Moves the page to the trash, or restores it."),
    ]

    static let createPage: Action = Action(
        "create_page", "Creates a page below another page.",
        [
            Field("parent", .text, "The parent page's id; config.parent by default."),
            Field("title", .text, "The title.", required: true), Field("content", .markdown, "The content."),
        ]
    ) { input in
        let content = NotionContent(input)
        if let progress = input.progress { return try content.append(at: progress) }
        let parent = try checkedID("parent", input.required("parent", orSetting: true))
        let title = try input.required("title").line(limitedTo: 2_000)
        let page: JSONValue = [
            "parent": ["page_id": parent.json], "properties": ["title": ["title": NotionProperties.text(title)]],
            "children": content.blocks(0),
        ]
        let lookup = NotionContent.children(of: parent, atEnd: { .absent }) { blocks, next in
            let pages = blocks.filter { block in
                let created = block.text("created_time").flatMap(DataText.seconds) ?? .infinity
                return block["type"] == "child_page" && created >= Double(input.lookupStart)
            }
            // A block has no URL.
            let linked = pages.map { block -> JSONValue in
                let id = block.text("id") ?? ""
                return ["id": id.json, "url": "https://www.notion.so/\(id.filter { $0 != "-" })"]
            }
            return content.findPage(among: linked[...], orElse: next)
        }
        return Stage(.write(request(.post, "/pages", page)) { content.finish($0.json, count: 1) }, .verifiable(lookup))
    }

    static let appendBlocks: Action = Action(
        "append_blocks", "Appends content to a page.",
        [page, Field("content", .markdown, "The content.", required: true)]
    ) { input in
        let content = NotionContent(input)
        guard !content.isEmpty else { throw Refusal("parameters.content has no text") }
        return try content.append(at: input.progress ?? ["id": checkedID("page", input.required("page")).json])
    }

    static let updatePage: Action = Action(
        "update_page", "Changes a page's title or content.", changes, stage: update)

    static let updateEntry: Action = Action(
        "update_database_entry", "Changes a database entry's properties or content.", changes + [properties],
        stage: update)

    static let createEntry: Action = Action(
        "create_database_entry", "Adds an entry to a database.",
        [
            Field("database", .text, "The database's id; config.database by default."),
            Field("data_source", .text, "The data source's id, for a database that has several."),
            Field("title", .text, "The title.", required: true), properties,
            Field("content", .markdown, "The content."),
        ]
    ) { input in
        let content = NotionContent(input)
        if let progress = input.progress { return try content.append(at: progress) }
        _ = try input.required("title")
        let markerName = input.config.text("marker_property")
        let step = try withDataSource(input) { source, schema in
            var values = try NotionProperties.values(input, schema: schema)
            if let markerName {
                guard schema[markerName]?["type"] == "rich_text" else {
                    throw Refusal("the database has no text property \(markerName), which config.marker_property names")
                }
                values = values.merging(
                    JSONValue(pairs: [(markerName, ["rich_text": NotionProperties.text(input.marker)])]))
            }
            let entry = JSONValue.compact([
                "parent": ["data_source_id": source.json], "properties": values,
                "children": markerName != nil && content.isEmpty ? nil : content.blocks(0),
            ])
            return .write(request(.post, "/pages", entry)) { content.finish($0.json, count: 1) }
        }
        return Stage(
            step, .verifiable(try withDataSource(input) { source, _ in findEntry(in: source, content, input) }))
    }

    /// The first stage changes the properties and clears the page, which can be repeated. Later stages append.
    private static func update(_ input: ActionInput) throws -> Stage {
        let content = NotionContent(input)
        if let progress = input.progress { return try content.append(at: progress) }
        let id = try checkedID("page", input.required("page"))
        let hasProperties = input["properties"]?.pairs.isEmpty == false
        guard hasProperties || input.text("title") != nil || input["in_trash"] != nil || !content.isEmpty else {
            throw Refusal("nothing to change: give a title, content, properties or in_trash")
        }
        guard content.isEmpty || input["in_trash"] != true else {
            throw Refusal("parameters.content cannot be written to a page in the trash")
        }
        @Sendable func change(schema: JSONValue) throws -> Step {
            let values = try NotionProperties.values(input, schema: schema)
            let body = JSONValue.compact(["properties": values, "in_trash": input["in_trash"]])
            return .write(request(.patch, "/pages/\(id)", body)) { response in
                let page = JSONValue.compact(["id": id.json, "url": response.json["url"]])
                if content.isEmpty { return .done(page) }
                let clearing: JSONValue = ["type": "replace_content", "replace_content": ["new_str": ""]]
                return .write(request(.patch, "/pages/\(id)/markdown", clearing)) { _ in content.finish(page, count: 0)
                }
            }
        }
        let schemaFirst = Step.read(request(.get, "/pages/\(id)")) { response in
            .checking { try change(schema: response.json["properties"] ?? [:]) }
        }
        let step = try hasProperties ? schemaFirst : change(schema: [:])
        guard !content.isEmpty, input["in_trash"] == nil else { return Stage(step, .idempotent) }
        // Notion would refuse to clear such a page only after its title has changed.
        let checked = NotionContent.children(of: id, atEnd: { step }) { blocks, next in
            guard blocks.contains(where: { ["child_page", "child_database"].contains($0.text("type") ?? "") }) else {
                return next()
            }
            return .refused("new content would delete the page's child pages or databases; use append_blocks")
        }
        return Stage(checked, .idempotent)
    }

    /// Continues with the id and the properties of the data source that the parameters or settings name.
    private static func withDataSource(
        _ input: ActionInput, then: @escaping @Sendable (String, JSONValue) throws -> Step
    ) throws -> Step {
        @Sendable func read(_ source: String) -> Step {
            .read(request(.get, "/data_sources/\(source)")) { response in
                .checking { try then(source, response.json["properties"] ?? [:]) }
            }
        }
        let configured = input.text("database") == nil ? input.config.text("data_source") : nil
        if let source = input.text("data_source") ?? configured { return read(try checkedID("data_source", source)) }
        let database = try checkedID("database", input.required("database", orSetting: true))
        return .read(request(.get, "/databases/\(database)")) { response in
            let sources = response.json.list("data_sources").compactMap { id($0.text("id")) }
            return sources.count == 1
                ? read(sources[0]) : .refused("the database has \(sources.count) data sources; name one in data_source")
        }
    }

    /// Without a marker property, each recent entry's content is read.
    private static func findEntry(
        in source: String, _ content: NotionContent, _ input: ActionInput, cursor: String? = nil, page: Int = 1
    ) -> Step {
        let markerName = input.config.text("marker_property")
        let filter: JSONValue =
            markerName.map { ["property": $0.json, "rich_text": ["equals": input.marker.json]] }
            ?? ["timestamp": "created_time", "created_time": ["on_or_after": input.lookupStartText.json]]
        let query = JSONValue.compact(["filter": filter, "page_size": 100, "start_cursor": cursor?.json])
        return .read(request(.post, "/data_sources/\(source)/query", query)) { response in
            guard let entries = response.json["results"]?.arrayValue else { return .unreadableList }
            if markerName != nil, let entry = entries.first { return content.finish(entry, count: 1) }
            // Entries with the same title are read first.
            let title = input.text("title")?.line(limitedTo: 2_000)
            func isNamesake(_ entry: JSONValue) -> Bool {
                (entry["properties"]?.pairs ?? []).contains {
                    $0.value.list("title").first?.text("text.content") == title
                }
            }
            let ordered = entries.filter(isNamesake) + entries.filter { !isNamesake($0) }
            return content.findPage(among: ordered[...]) {
                NotionContent.rest(after: response.json, page: page, atEnd: { .absent }) {
                    findEntry(in: source, content, input, cursor: $0, page: page + 1)
                }
            }
        }
    }

    private static func checkedID(_ name: String, _ text: String) throws -> String {
        guard let id = id(text) else {
            throw Refusal("parameters.\(name) must be a Notion id of 32 hexadecimal digits")
        }
        return id
    }
}
