public import AnalysisKit
public import Egress
import JSON
import TextEncoding

extension AgentDeclaration {
    /// What is wrong with an input, unknown parameters up to a bound, or nothing. Used before a task is accepted, and again when it runs.
    ///
    /// Blocks on the file system, unless a `PathResolver` has prepared the workspace for the target.
    public func validate(_ input: AgentInput, in workspace: Workspace, limits: Limits = Limits()) -> [FieldError] {
        var errors: [FieldError] = []
        let known = Set(parameters.map(\.name))
        let unknown = input.parameters.keys.filter { !known.contains($0) }.sorted().prefix(limits.unknownParameters)
        for name in unknown where !takesAnyInput {
            let names = parameters.map(\.name).joined(separator: ", ")
            errors.append(FieldError(field: "parameters.\(name)", message: "unknown parameter; \(id) accepts \(names)"))
        }
        for parameter in parameters {
            guard let value = input.parameters[parameter.name], !parameter.type.accepts(value) else { continue }
            errors.append(
                FieldError(field: "parameters.\(parameter.name)", message: "must be \(parameter.type.expectation)"))
        }
        if let target = input.target { errors += targetErrors(target, in: workspace, limits: limits) }
        errors += missingInputs(input)
        errors += silentInputs(input)
        return errors
    }

    private func targetErrors(_ target: String, in workspace: Workspace, limits: Limits) -> [FieldError] {
        guard !self.target.isEmpty else {
            return takesAnyInput ? [] : [FieldError(field: "target", message: "\(id) does not accept a target")]
        }
        do throws(AgentError) {
            if try RemoteInput.named(by: target, for: self.target) != nil { return [] }
            if case .path(let path) = try AgentTarget(target, as: self.target, limits: limits) {
                _ = try workspace.resolve(path)
            }
            return []
        } catch {
            if case .invalidInput(let problems) = error { return problems }
            return [FieldError(field: "target", message: error.description)]
        }
    }

    /// Why the outbound policy will never let the target be asked; nil if it may be, or if that depends on where its
    /// name leads: then it is judged when the task runs.
    public func refusal(of input: AgentInput, by policy: EgressPolicy, limits: Limits = Limits()) -> FieldError? {
        guard let text = input.target, !target.isEmpty else { return nil }
        let download = (try? RemoteInput.named(by: text, for: target))?.url.map(AgentTarget.address)
        guard let named = download ?? (try? AgentTarget(text, as: target, limits: limits)) else { return nil }
        let denials: [PolicyDenial]
        switch named {
        case .path: return nil
        case .address(let url): denials = policy.certainDenials(of: url.endpoint)
        case .host(let host): denials = policy.certainDenials(of: Endpoint(scheme: .https, host: host))
        }
        guard let first = denials.first else { return nil }
        let settings = denials.compactMap(\.setting)
        let advice = settings.isEmpty ? "" : "; an operator can allow it with \(settings.joined(separator: " and "))"
        return FieldError(field: "target", message: "is not an allowed destination: \(first)\(advice)")
    }

    private func missingInputs(_ input: AgentInput) -> [FieldError] {
        guard !needsOneOf.isEmpty else { return [] }
        let given = needsOneOf.filter { name in
            name == "target" ? input.target != nil : input.parameters[name] != nil
        }
        let names = needsOneOf.map(Self.field)
        if given.isEmpty {
            return names.map {
                FieldError(field: $0, message: "one of \(names.joined(separator: ", ")) is required")
            }
        }
        if given.count > 1 {
            return [FieldError(field: names[0], message: "give only one of \(names.joined(separator: ", "))")]
        }
        return []
    }

    /// One error, at the input that comes first: any of them would do.
    private func silentInputs(_ input: AgentInput) -> [FieldError] {
        let isAnyGiven = needsAnyOf.contains { name in
            guard let value = input.arguments[name] else { return false }
            return value.stringValue?.trimmed.isEmpty != true
        }
        guard !isAnyGiven, let first = needsAnyOf.first else { return [] }
        let names = needsAnyOf.map(Self.field)
        return [FieldError(field: Self.field(first), message: "\(names.joined(separator: " or ")) is required")]
    }

    /// An input as clients write it.
    private static func field(_ input: String) -> String { input == "target" ? input : "parameters.\(input)" }
}
