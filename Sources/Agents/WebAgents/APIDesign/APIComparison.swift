import AnalysisKit

/// What has changed between two versions of an API, seen by a client that was written for the old one.
struct APIComparison {
    struct Change: Sendable {
        var kind: APIChange
        var evidence: String
    }

    let old: APIDocument
    let new: APIDocument
    let limits: Limits
    private let interrupt: Interrupt
    private(set) var changes: [Change] = []
    private(set) var findings: [Finding] = []
    /// True where the limit on steps ended the comparison of schemas.
    var isIncomplete = false
    private var steps = 0
    /// Pairs of schemas that were compared, so that each is once.
    var compared: Set<String> = []

    init(from old: APIDocument, to new: APIDocument, limits: Limits, interrupt: Interrupt) {
        (self.old, self.new, self.limits, self.interrupt) = (old, new, limits, interrupt)
    }

    /// Counts a pair of schemas; false where the comparison is over.
    mutating func spend() -> Bool {
        steps += 1
        // The next operation finds the interrupt again and throws.
        if steps >= limits.web.schemaSteps || (try? interrupt.check()) == nil { isIncomplete = true }
        return !isIncomplete
    }

    /// - Parameter line: in the new document, or in the old one for what is gone.
    mutating func report(_ kind: APIChange, _ evidence: String, line: Int, isGone: Bool = false) {
        changes.append(Change(kind: kind, evidence: evidence))
        findings.append((isGone ? old : new).finding(kind.rule, line: line, evidence: evidence, limits: limits))
    }

    mutating func run() throws(AgentError) {
        // The names in a path's braces are no part of what is sent.
        func key(_ operation: APIOperation) -> String { "\(operation.method) \(APIOperation.template(operation.path))" }
        let current = Dictionary(new.operations.map { (key($0), $0) }, uniquingKeysWith: { first, _ in first })
        let known = Set(old.operations.map(key))
        for operation in old.operations {
            try interrupt.check()
            if let now = current[key(operation)] {
                compare(operation, now)
            } else {
                report(.operationRemoved, operation.name, line: operation.line, isGone: true)
            }
        }
        for operation in new.operations where !known.contains(key(operation)) {
            report(.operationAdded, operation.name, line: operation.line)
        }
    }

    private mutating func compare(_ before: APIOperation, _ now: APIOperation) {
        if now.node["deprecated"]?.bool == true, before.node["deprecated"]?.bool != true {
            report(.deprecated, now.name, line: now.line)
        }
        if let id = before.node["operationId"]?.text, let other = now.node["operationId"]?.text, id != other {
            report(.operationRenamed, "\(now.name): \(other), was \(id)", line: now.line)
        }
        compareSecurity(before, now)
        compareParameters(before, now)
        compareBodies(before, now)
        compareResponses(before, now)
    }

    /// Each way in that was enough must still be: some way of now asks for no more than it does.
    private mutating func compareSecurity(_ before: APIOperation, _ now: APIOperation) {
        guard let ways = now.security, !ways.isEmpty else { return }
        let known = before.security ?? []
        for way in known.isEmpty ? [DocumentNode(value: .mapping([]), line: now.line)] : known {
            let isEnough = ways.contains { other in
                other.members.allSatisfy { scheme in
                    guard let given = way[scheme.name] else { return false }
                    return Set(scheme.value.elements.compactMap(\.text)).isSubset(of: given.elements.compactMap(\.text))
                }
            }
            guard !isEnough else { continue }
            let was = way.members.isEmpty ? "no credentials" : way.members.map(\.name).joined(separator: " with ")
            report(.securityTightened, "\(now.name): \(was)", line: now.line)
        }
    }

    private mutating func compareParameters(_ before: APIOperation, _ now: APIOperation) {
        let renamed = Dictionary(zip(before.pathNames, now.pathNames), uniquingKeysWith: { first, _ in first })
        var matched: Set<String> = []
        for parameter in before.parameters {
            let name = parameter.place == "path" ? renamed[parameter.name] ?? parameter.name : parameter.name
            guard let other = now.parameters.first(where: { $0.name == name && $0.place == parameter.place }) else {
                report(
                    .parameterRemoved, "\(before.name): \(parameter.name) in \(parameter.place)",
                    line: parameter.node.line,
                    isGone: true)
                continue
            }
            matched.insert("\(other.place) \(other.name)")
            if other.isRequired, !parameter.isRequired, other.place != "path" {
                report(.inputRequired, "\(now.name): \(name) in \(other.place)", line: other.node.line)
            }
            if let (left, right) = Self.both(parameter.schema, other.schema) {
                compare(left, right, called: "\(now.name) \(name)", in: .request)
            }
        }
        for parameter in now.parameters where !matched.contains("\(parameter.place) \(parameter.name)") {
            let evidence = "\(now.name): \(parameter.name) in \(parameter.place)"
            report(parameter.isRequired ? .inputRequired : .inputAdded, evidence, line: parameter.node.line)
        }
    }

    private mutating func compareBodies(_ before: APIOperation, _ now: APIOperation) {
        guard let body = now.requestBody else {
            if before.requestBody != nil { report(.inputIgnored, "\(now.name): the body", line: now.line) }
            return
        }
        if body["required"]?.bool == true, before.requestBody?["required"]?.bool != true {
            report(.inputRequired, "\(now.name): a body", line: body.line)
        }
        guard let old = before.requestBody else { return }
        compareContents(old, body, called: "\(now.name) body", in: .request)
    }

    private mutating func compareResponses(_ before: APIOperation, _ now: APIOperation) {
        for response in before.responses {
            let code = Int(response.status) ?? 0
            let other =
                now.responses.first { $0.status == response.status } ?? now.responses.first { $0.covers(code) }
                ?? now.responses.first { $0.status == "default" }
            let name = "\(now.name) \(response.status)"
            if let other {
                compareContents(response.node, other.node, called: name, in: .response)
            } else {
                report(response.isSuccess ? .responseRemoved : .errorRemoved, name, line: response.line, isGone: true)
            }
        }
        for response in now.responses where response.isSuccess {
            if !before.responses.contains(where: { $0.status == response.status }) {
                report(.responseAdded, "\(now.name) \(response.status)", line: response.line)
            }
        }
    }

    private mutating func compareContents(
        _ before: DocumentNode, _ now: DocumentNode, called name: String, in direction: SchemaChecker.Direction
    ) {
        let types = now["content"]?.members ?? []
        for content in before["content"]?.members ?? []
        where !types.contains(where: { MediaType.range($0.name, covers: content.name) }) {
            report(.mediaTypeRemoved, "\(name): \(content.name)", line: content.line, isGone: true)
        }
        if let (left, right) = Self.both(before.jsonSchema, now.jsonSchema) {
            compare(left, right, called: name, in: direction)
        }
    }

    static func both(_ left: DocumentNode?, _ right: DocumentNode?) -> (DocumentNode, DocumentNode)? {
        guard let left, let right else { return nil }
        return (left, right)
    }
}
