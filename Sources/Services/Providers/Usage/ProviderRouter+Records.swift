import Egress
import Synchronization

/// Decides at which token counts a call is booked.
extension ProviderRouter {
    /// Returns the record of one of a request's provider calls that ends now.
    func record(
        of asked: AskedProvider, for call: RoutedCall, _ ending: ProviderGate.Ending, _ usage: TokenUsage?,
        requestID: String?
    ) -> UsageRecord {
        var record = call.record(of: asked, ending, usage)
        if usage?.isEstimate == true {
            let rough = record
            // The history adds only hidden reasoning to the output.
            let limit = call.mayReason ? call.outputLimit.tokens(at: asked.provider) : 0
            let isStopped = if case .givenUp = ending { true } else { false }
            let improved = state.withLock {
                $0.history.improvedUsage(of: rough, outputLimit: limit, isStopped: isStopped, at: .now)
            }
            record = call.record(of: asked, ending, improved)
        }
        record.requestID = requestID
        return record
    }

    /// Returns nil for a failed call that the provider rejected, throttled or never received. Any other is booked at
    /// its reported counts, or at an estimate.
    func billedUsage<Value>(
        of answer: ProviderCall.Answer<Value>, _ failure: ProviderFailure, _ call: RoutedCall
    ) -> TokenUsage? {
        if let usage = answer.usage, usage.input > 0 || usage.output > 0 {
            return failure.isFree(after: usage) ? nil : usage.withInput(estimatedAt: call.estimate.input)
        }
        switch failure {
        case .cancelled, .retryable(.tooLarge, _): return presumedUsage(of: call)
        case .retryable(.timeout(let phase), _):
            return phase == .connect || phase == .resolve ? nil : presumedUsage(of: call)
        case .retryable(.serverError, _), .limited, .credential, .unknownModel, .denied, .refused: return nil
        case .retryable: return answer.wasAccepted ? presumedUsage(of: call) : nil
        }
    }

    /// The estimate for a call of which nothing has arrived.
    func presumedUsage(of call: RoutedCall) -> TokenUsage {
        if let winner = call.winnerUsage { return .estimate(input: winner.input, output: winner.output) }
        let output = call.kind == .stream ? 0 : min(call.estimate.output, limits.estimatedOutputTokens)
        return .estimate(input: call.estimate.input, output: output)
    }
}

extension ProviderFailure {
    /// Whether the call was throttled before any output. Providers do not bill its input, even if they counted it.
    func isFree(after usage: TokenUsage) -> Bool { if case .limited = self { usage.output == 0 } else { false } }
}
