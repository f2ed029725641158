package import APICore
package import Automation
import Integrations

extension Problem {
    package init(_ error: AutomationError) {
        switch error {
        case .invalid(let faults): self.init(.invalid, fields: faults.map { FieldProblem($0.field, $0.message) })
        case .notFound: self.init(.notFound, error.description)
        case .conflict(let reason): self.init(.wrongState, reason)
        case .forbidden(let reason): self.init(.forbidden, reason)
        case .unauthorized(let reason): self.init(.unauthenticated, reason)
        case .unavailable(let reason): self.init(.notReady, reason)
        case .read(let cause): self.init(read: cause)
        case .write(let cause): self.init(write: cause)
        case .rejected(let rejection): self.init(rejection)
        }
    }
}

extension AutomationError {
    package init(_ problem: Problem) {
        let reason = problem.detail ?? problem.code.title
        self =
            if problem.code.status >= 500 { .unavailable(reason) } else if !problem.fields.isEmpty {
                .invalid(problem.fields.map { FieldFault($0.field, $0.message) })
            } else if problem.code == .notFound { .notFound("task") } else if problem.code == .forbidden {
                .forbidden(reason)
            } else { .conflict(reason) }
    }
}
