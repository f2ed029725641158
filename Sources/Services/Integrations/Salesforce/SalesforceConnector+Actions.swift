import AnalysisKit
import Egress
import JSON

extension SalesforceConnector {
    /// A text parameter and the field that it sets.
    private struct Column {
        var parameter: String
        var field: String
        /// In characters.
        var limit: Int

        init(_ parameter: String, _ field: String, _ limit: Int) {
            (self.parameter, self.field, self.limit) = (parameter, field, limit)
        }
    }

    /// Without an external id field, the last line of a new record's description is this followed by the marker.
    private static let footerPrefix: String = "amas:"

    private static let lead: [Column] = [
        Column("last_name", "LastName", 80), Column("company", "Company", 255), Column("first_name", "FirstName", 40),
        Column("title", "Title", 128), Column("email", "Email", 80), Column("phone", "Phone", 40),
        Column("website", "Website", 255), Column("status", "Status", 255), Column("source", "LeadSource", 255),
    ]
    private static let opportunity: [Column] = [
        Column("name", "Name", 120), Column("stage", "StageName", 255), Column("close_date", "CloseDate", 255),
        Column("account_id", "AccountId", 255),
    ]
    private static let activity: [Column] = [
        Column("subject", "Subject", 255), Column("who_id", "WhoId", 255), Column("what_id", "WhatId", 255),
        Column("status", "Status", 255), Column("date", "ActivityDate", 255),
    ]

    static let createLead: Action = Action("create_lead", "Creates a lead.", parameters(lead, required: 2)) {
        try create("Lead", record($0, lead, required: 2), searchedBy: ["LastName", "Company"], $0)
    }

    static let updateLead: Action = Action(
        "update_lead", "Changes the fields of a lead.",
        [Field("id", .text, "The lead's id.", required: true)] + parameters(lead, required: 0)
    ) { input in
        let (id, record) = (try input.required("id"), try record(input, lead, required: 0))
        guard isID(id) else { throw Refusal("parameters.id must be a Salesforce id of 15 or 18 characters") }
        guard !record.pairs.isEmpty else { throw Refusal("nothing to change: give at least one field") }
        return Stage(.write(write(.patch, "Lead/\(id)", record, input)) { _ in result(id, input) }, .idempotent)
    }

    static let createOpportunity: Action = Action(
        "create_opportunity", "Creates an opportunity.", parameters(opportunity, required: 3)
    ) { try create("Opportunity", record($0, opportunity, required: 3), searchedBy: ["Name"], $0) }

    static let logActivity: Action = Action(
        "log_activity", "Logs a completed task on a lead, contact or other record.", parameters(activity, required: 1)
    ) { input in
        let defaults: JSONValue = ["Status": "Completed"]
        return try create(
            "Task", defaults.merging(record(input, activity, required: 1)), searchedBy: ["Subject"], input)
    }

    /// The marker at the end of a record's description.
    static func marker(in record: JSONValue) -> String? {
        let last = record.text("Description")?.split(whereSeparator: \.isNewline).last
        return last.flatMap { $0.hasPrefix(footerPrefix) ? String($0.dropFirst(footerPrefix.count)) : nil }
    }

    /// - Parameter required: how many of the first columns are.
    private static func parameters(_ columns: [Column], required: Int) -> [Field] {
        columns.enumerated().map { Field($1.parameter, .text, "The field \($1.field).", required: $0 < required) } + [
            Field("description", .markdown, "The field Description, converted to plain text."),
            Field("fields", .object, "Further values by their API names."),
        ]
    }

    private static func record(_ input: ActionInput, _ columns: [Column], required: Int) throws -> JSONValue {
        var pairs = input["fields"]?.pairs ?? []
        let reserved = ["description", "id", input.config.text("external_id_field")?.lowercased()]
        if let name = pairs.map(\.name).first(where: { !$0.isWord(allowing: "_") || reserved.contains($0.lowercased()) }
        ) {
            throw Refusal("parameters.fields may not set \(name.line(limitedTo: 80))")
        }
        for (index, column) in columns.enumerated() {
            let name = column.parameter
            guard let value = index < required ? try input.required(name) : input.text(name) else { continue }
            if column.field.hasSuffix("Id"), !isID(value) {
                throw Refusal("parameters.\(name) must be a Salesforce id of 15 or 18 characters")
            }
            if column.field.hasSuffix("Date"), value.utf8.count != 10 || DataText.seconds(value) == nil {
                throw Refusal("parameters.\(name) must be a date such as 2026-12-31")
            }
            pairs.append((column.field, value.line(limitedTo: column.limit).json))
        }
        if let markdown = input.text("description") {
            pairs.append(("Description", RichText(parameter: markdown).plainWithLinks.limited(to: 31_000).json))
        }
        return JSONValue(pairs: pairs)
    }

    private static func create(
        _ type: String, _ record: JSONValue, searchedBy keys: [String], _ input: ActionInput
    ) throws -> Stage {
        if let field = input.config.text("external_id_field") {
            let request = write(.patch, "\(type)/\(PercentEncoding.encode(field))/\(input.marker)", record, input)
            return Stage(.write(request) { result($0.json.text("id"), input) }, .idempotent)
        }
        let description = (record.text("Description").map { $0 + "\n\n" } ?? "") + footerPrefix + input.marker
        let request = write(.post, type, record.merging(["Description": description.json]), input)
        // SOQL cannot filter by a description, so the candidates are compared here.
        let conditions =
            keys.map { "\($0) = \(literal(record.text($0) ?? ""))" } + ["CreatedDate >= \(input.lookupStartText)"]
        let query = "SELECT Id, Description FROM \(type) WHERE \(conditions.joined(separator: " AND "))"
        let mayBeHidden = type == "Lead" && input.config["assignment_rules"] == true
        let missing: Step =
            mayBeHidden
            ? .inconclusive("an assignment rule may have hidden the lead from this user", lags: false) : .absent
        let lookup = find((root(input.config) + "/query").withQuery(["q": query]), input, missing: missing)
        return Stage(.write(request) { result($0.json.text("id"), input) }, .verifiable(lookup))
    }

    private static func find(_ path: String, _ input: ActionInput, missing: Step, page: Int = 1) -> Step {
        .read(PlatformRequest(.get, path)) { response in
            guard let records = response.json["records"]?.arrayValue else { return .unreadableList }
            if let own = records.first(where: { marker(in: $0) == input.marker }) {
                return result(own.text("Id"), input)
            }
            if response.json["done"] == true { return missing }
            guard let next = response.json.text("nextRecordsUrl"), next.hasPrefix("/services/data/"),
                next.isWord(allowing: "/._-"), !next.contains("..")
            else { return .unreadableList }
            return page < Stage.maximumPages ? find(next, input, missing: missing, page: page + 1) : .tooManyPages
        }
    }

    /// A SOQL string literal of one line.
    private static func literal(_ text: String) -> String {
        "'" + text.unicodeScalars.map { "\\'\"".unicodeScalars.contains($0) ? "\\\($0)" : String($0) }.joined() + "'"
    }

    private static func write(
        _ method: HTTPMethod, _ path: String, _ record: JSONValue, _ input: ActionInput
    ) -> PlatformRequest {
        let assigns = HTTPHeader("Sforce-Auto-Assign", input.config["assignment_rules"] == true ? "TRUE" : "FALSE")
        var headers = [assigns]
        if input.config["allow_duplicates"] == true {
            headers.append(HTTPHeader("Sforce-Duplicate-Rule-Header", "allowSave=true"))
        }
        return PlatformRequest(method, "\(root(input.config))/sobjects/\(path)", headers: headers, json: record)
    }

    private static func result(_ id: String?, _ input: ActionInput) -> Step {
        .done(.compact(["id": id?.json, "url": id.map { "\(input.config.baseURL)/\($0)" }]))
    }
}

extension RichText {
    /// Plain text in which the address of a link follows its label.
    fileprivate var plainWithLinks: String {
        let blocks = blocks.map { block in
            var block = block
            block.runs = block.runs.map { run in
                Run(text: run.style.link.map { $0 == run.text ? $0 : "\(run.text) (\($0))" } ?? run.text)
            }
            return block
        }
        return RichText(blocks).plain
    }
}
