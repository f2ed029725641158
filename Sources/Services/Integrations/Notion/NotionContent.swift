import Egress
import JSON

/// The parameter `content` in batches, one for each stage. A batch ends in a gray paragraph with the marker, which no
/// Markdown can produce.
struct NotionContent: Sendable {
    private let batches: [[JSONValue]]
    private let marker: String

    init(_ input: ActionInput) {
        batches = RichText(parameter: input.text("content") ?? "").notionBatches
        marker = input.marker
    }

    var isEmpty: Bool { batches[0].isEmpty }

    func blocks(_ index: Int) -> JSONValue {
        let text: JSONValue = [
            "type": "text", "text": ["content": label(index).json], "annotations": ["color": "gray"],
        ]
        return .array(batches[index] + [["object": "block", "type": "paragraph", "paragraph": ["rich_text": [text]]]])
    }

    /// The end of a stage after which `count` batches are on the page.
    func finish(_ page: JSONValue, count: Int) -> Step {
        let result = JSONValue.compact(["id": page["id"], "url": page["url"]])
        if count >= batches.count { return .done(result) }
        guard NotionConnector.id(page.text("id")) != nil else {
            return .inconclusive("Notion's response has no page id", lags: false)
        }
        return .next(result.merging(["batch": .integer(Int64(count))]))
    }

    /// The stage that appends a batch.
    /// - Parameter position: the page's `id` and `url`, and the `batch` unless it is the first.
    func append(at position: JSONValue) throws -> Stage {
        let index = Int(position["batch"]?.integerValue ?? 0)
        guard let id = NotionConnector.id(position.text("id")), batches.indices.contains(index) else {
            throw Refusal("the delivery's progress does not fit its content")
        }
        let finished = finish(position, count: index + 1)
        let request = NotionConnector.request(.patch, "/blocks/\(id)/children", ["children": blocks(index)])
        return Stage(.write(request) { _ in finished }, .verifiable(find(index, in: id, found: finished) { .absent }))
    }

    /// Looks for the first batch in each of the pages.
    func findPage(among pages: ArraySlice<JSONValue>, orElse: @escaping @Sendable () -> Step) -> Step {
        guard let page = pages.first else { return orElse() }
        guard let id = NotionConnector.id(page.text("id")) else { return .unreadableList }
        return find(0, in: id, found: finish(page, count: 1)) { findPage(among: pages.dropFirst(), orElse: orElse) }
    }

    /// Reads a block's children page by page. `inspect` continues with the next page by calling its second argument.
    static func children(
        of id: String, cursor: String? = nil, page: Int = 1, atEnd: @escaping @Sendable () -> Step,
        inspect: @escaping @Sendable ([JSONValue], @escaping @Sendable () -> Step) -> Step
    ) -> Step {
        let path = "/blocks/\(id)/children".withQuery(["page_size": "100", "start_cursor": cursor])
        return .read(NotionConnector.request(.get, path)) { response in
            guard let blocks = response.json["results"]?.arrayValue else { return .unreadableList }
            return inspect(blocks) {
                rest(after: response.json, page: page, atEnd: atEnd) {
                    children(of: id, cursor: $0, page: page + 1, atEnd: atEnd, inspect: inspect)
                }
            }
        }
    }

    /// The step after one page of a list.
    static func rest(after list: JSONValue, page: Int, atEnd: () -> Step, next: (String) -> Step) -> Step {
        guard list["has_more"] == true else {
            return list.text("request_status.type") == "incomplete"
                ? .inconclusive("Notion returned an incomplete list", lags: false) : atEnd()
        }
        guard let cursor = list.text("next_cursor") else { return .unreadableList }
        return page < Stage.maximumPages ? next(cursor) : .tooManyPages
    }

    private func find(_ index: Int, in id: String, found: Step, orElse: @escaping @Sendable () -> Step) -> Step {
        Self.children(of: id, atEnd: orElse) { blocks, next in
            let texts = blocks.compactMap { $0.list("paragraph.rich_text").first }
            return texts.contains { $0.text("text.content") == label(index) && $0.text("annotations.color") == "gray" }
                ? found : next()
        }
    }

    private func label(_ index: Int) -> String { "amas:\(marker)" + (index == 0 ? "" : ":\(index + 1)") }
}
