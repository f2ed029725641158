import AnalysisKit
import Integrations
import JSON

/// A request that makes the same object on another platform, while it is put together.
struct RequestDraft {
    struct Problem {
        var rule: Rule
        var evidence: String
        var line = 1
    }

    let object: PlatformObject
    let target: IntegrationPlatform
    /// The repository, channel, page, project or path where it goes.
    let destination: String?
    /// Where each field went, by its position in the object.
    private(set) var places: [Int: String] = [:]
    private(set) var problems: [Problem] = []

    init(_ object: PlatformObject, to target: IntegrationPlatform, destination: String?) {
        (self.object, self.target, self.destination) = (object, target, destination)
    }

    /// The first field of that meaning, which from now on has a place.
    mutating func take(_ meaning: FieldMeaning, as place: String) -> ObjectField? {
        guard let index = object.fields.firstIndex(where: { $0.meaning == meaning }) else { return nil }
        places[index] = place
        return object.fields[index]
    }

    /// Positions of fields that have found no place.
    var lost: [Int] { object.fields.indices.filter { places[$0] == nil } }

    /// A text that the platform takes; what is longer is cut, and said so.
    mutating func fitted(_ text: String, as place: String, atMost limit: Int) -> String {
        guard text.utf16.count > limit else { return text }
        let evidence = "\(place) takes \(Grouped.count(limit)) characters, not \(Grouped.count(text.utf16.count))"
        problems.append(Problem(rule: MappingRules.shortened, evidence: evidence))
        return (RichText.pieces(of: text, atMost: limit - 1).first ?? "") + "…"
    }

    mutating func cut(_ evidence: String) {
        problems.append(Problem(rule: MappingRules.shortened, evidence: evidence))
    }

    /// Says that the platform refuses the request without this.
    mutating func lacks(_ place: String, _ remedy: String) {
        problems.append(Problem(rule: MappingRules.required, evidence: "\(place) is missing: \(remedy)"))
    }

    /// One line that says what it is about.
    mutating func title(as place: String, atMost limit: Int) -> String {
        var text = take(.title, as: place)?.shown ?? ""
        if text.isEmpty, object[.lastName] != nil {
            let names = [take(.firstName, as: place), take(.lastName, as: place)].compactMap { $0?.shown }
            text = [names.joined(separator: " "), take(.company, as: place)?.shown].compactMap(\.self)
                .joined(separator: ", ")
        } else if object.kind == "workflow run" {
            text += ": \(take(.state, as: place)?.shown ?? "failed")"
        }
        if text.isEmpty { text = object[.text]?.text.firstLine ?? "" }
        return fitted(text.replacing("\n", with: " "), as: place, atMost: limit)
    }

    /// The text, and below it where it comes from.
    mutating func text(as place: String) -> RichText {
        var text = take(.text, as: place)?.text ?? RichText()
        if let comment = take(.comment, as: place) {
            let author = take(.commentAuthor, as: place).map { " by \($0.shown)" } ?? ""
            let heading = RichText.Run(text: "Comment\(author):", style: RichText.Style(isBold: true))
            text.blocks += [RichText.Block(kind: .paragraph, runs: [heading])] + comment.text.blocks
        }
        let link = take(.link, as: place)?.shown
        let identifier = take(.identifier, as: place)?.shown
        guard link != nil || identifier != nil else { return text }
        let name = [object.platform.title, object.kind, identifier].compactMap(\.self).joined(separator: " ")
        text.blocks.append(
            RichText.Block(
                kind: .paragraph,
                runs: [RichText.Run(text: "From "), RichText.Run(text: name, style: RichText.Style(link: link))]))
        return text
    }

    /// Short fields for people to read, on platforms whose objects are text.
    mutating func details(as place: String, atMost limit: Int) -> [(label: String, value: String)] {
        var details: [(label: String, value: String)] = []
        for index in lost where details.count < limit && !object.fields[index].meaning.isBookkeeping {
            places[index] = place
            details.append((object.fields[index].label, object.fields[index].shown))
        }
        return details
    }

    /// Everything, under names of its own.
    mutating func allFields() -> [String: JSONValue] {
        var members: [String: JSONValue] = [:]
        for (index, field) in object.fields.enumerated() {
            let name = field.label.lowercased().replacing(" ", with: "_")
            guard members[name] == nil else { continue }
            places[index] = name
            let isList = field.meaning == .labels || field.meaning == .assignees || field.values.count > 1
            if !field.text.isEmpty {
                members[name] = .string(field.text.markdown)
            } else {
                members[name] = isList ? .array(field.values.map { .string($0) }) : .string(field.shown)
            }
        }
        return members
    }
}

/// What a reader of a translated object must know.
enum MappingRules {
    static let lost = Rule(
        id: "mapping.no-place", severity: .low, certainty: .measured, title: "A field has no place on the other side",
        description: "The request does not carry it.",
        remediation: "Decide for each field without a place whether the text should say it, or a custom field hold it.")
    static let required = Rule(
        id: "mapping.required", severity: .medium, certainty: .measured, title: "A required field is missing",
        description: "The platform refuses the request as it stands.",
        remediation: "Add the missing fields before the request is sent.")
    static let shortened = Rule(
        id: "mapping.shortened", severity: .low, certainty: .measured, title: "A text was cut",
        description: "It is longer than the platform takes, or than fits into a result.",
        remediation: "Link to the original where the whole text matters.")
}
