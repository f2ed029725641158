package import ClusterState
import HTTPTypes
package import JSON
package import Telemetry
import TextEncoding

/// Which part of a list that is in memory a client wants: `limit`, with `offset` or `cursor`.
///
/// A cursor names the last element that the client has, and its place. So nothing is left out or shown twice when
/// others come or go before it; once it is gone itself, the list goes on at its place.
package struct PageRequest {
    package static let parameters: [QueryParameter] = [
        .init("limit", "Maximum number of items per page.", limitSchema),
        .init("offset", "Number of items to skip.", Schemas.whole(0...Schemas.limits.pageOffset)),
        .init("cursor", "The next_cursor of the previous page. Alternative to offset.", Schemas.filled),
    ]
    package static let limitSchema: JSONValue = [
        "type": "integer", "minimum": 1, "maximum": .integer(Int64(Schemas.limits.pageMaximum)),
        "default": .integer(Int64(Schemas.limits.pageDefault)),
    ]

    private let limit: Int
    private let offset: Int
    /// The id of the element before the page, if a cursor names one.
    private var last: String?

    package init(_ call: Call, _ limits: APILimits) throws(Problem) {
        limit = try call.limit(limits)
        let places = 0...limits.pageOffset
        guard let cursor = call.query["cursor"] else {
            offset = try call.number("offset", in: places) ?? 0
            return
        }
        guard call.query["offset"] == nil else { throw .badRequest("cursor", "use either cursor or offset, not both") }
        let parts = cursor.split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.count == 2, let place = Int(digits: parts[0]), places.contains(place) else {
            throw .badRequest("cursor", "is not a cursor returned by this API")
        }
        offset = place
        last = String(parts[1])
    }

    /// For a list that never changes.
    package var places: Range<Int> { offset..<offset + limit }

    /// - Parameter id: differs for each element.
    package func page<Element>(of elements: [Element], id: (Element) -> String) -> Page<Element> {
        var start = min(offset, elements.count)
        if let last, let place = elements.firstIndex(where: { id($0) == last }) { start = place + 1 }
        let end = min(start + limit, elements.count)
        let next = end < elements.count ? "\(end).\(id(elements[end - 1]))" : nil
        return Page(elements: elements[start..<end], total: elements.count, next: next)
    }
}

/// A part of a list.
package struct Page<Element> {
    package var elements: ArraySlice<Element>
    /// Of the whole list.
    package var total: Int
    /// The cursor of the next page; nil at the end.
    package var next: String?

    package init(elements: ArraySlice<Element>, total: Int, next: String?) {
        self.elements = elements
        self.total = total
        self.next = next
    }

    /// What every list ends with.
    package func writeEnd(to json: inout JSONWriter) {
        json.field("total", total)
        json.field("next_cursor", next)
    }

    /// What a client gets that asks for the list.
    /// - Parameters:
    ///   - name: of the list in the answer.
    ///   - state: where the list comes from.
    package func answer(
        _ name: String, from state: ClusterState, to call: Call, _ each: (inout JSONWriter, Element) -> Void
    ) -> Answer {
        var answer = Answer.json { json in
            json.name(name)
            json.array(of: elements, each)
            writeEnd(to: &json)
        }
        answer.headers[.amasIndex] = state.revision.position
        answer.link(next: next, of: call)
        return answer
    }
}

extension Call {
    /// A whole number of the query; nil if it is not there.
    package func number(_ name: String, in range: ClosedRange<Int>) throws(Problem) -> Int? {
        guard let text = query[name] else { return nil }
        guard let number = Int(digits: text), range.contains(number) else {
            throw .badRequest(name, "must be a whole number from \(range.lowerBound) to \(range.upperBound)")
        }
        return number
    }

    /// A moment of the query; nil if it is not there.
    package func time(_ name: String) throws(Problem) -> WallTime? {
        guard let text = query[name] else { return nil }
        guard let time = WallTime(rfc3339: text) else { throw .badRequest(name, "must be an RFC 3339 time") }
        return time
    }

    package func limit(_ limits: APILimits) throws(Problem) -> Int {
        try number("limit", in: 1...limits.pageMaximum) ?? limits.pageDefault
    }
}

extension FixedWidthInteger {
    /// A whole number without a sign: `+5` is none.
    package init?(digits text: some StringProtocol) {
        guard text.utf8.allSatisfy(\.isDigit) else { return nil }
        self.init(text, radix: 10)
    }
}

extension Answer {
    /// Says where the list goes on (RFC 8288).
    package mutating func link(next cursor: String?, of call: Call) {
        guard let cursor else { return }
        let rest = call.query.replacing([("offset", nil), ("after", nil), ("cursor", cursor)])
        headers[.link] = "<\(call.path)?\(rest)>; rel=\"next\""
    }
}
