import AnalysisKit
import JSON

/// What a node tells a process that runs tools for it.
enum WorkerOrder: Sendable {
    /// The first one: from this the process makes what its tools work with.
    case begin(settings: JSONValue)
    /// One at a time.
    case run(tools: [ToolName], arguments: JSONValue, secondsLeft: Double?, fetched: FetchedRoots)
    /// Answers `announces` and `confirms`.
    case notice(EffectNotice)
    case refusal(AgentError)
    /// The run is to end at once.
    case cancel
}

/// What the process tells the node, in this order for each tool of a run.
enum WorkerReport: Sendable {
    case begins(place: Int)
    case announces(Effect)
    case confirms(Effect, outcome: String)
    case ends(ToolOutcome)
    /// The whole run.
    case done
    case failed(AgentError)
}

// MARK: On the pipe

extension WorkerOrder: Packable {
    private enum Kind: UInt8 {
        case begin, run, notice, refusal, cancel
    }

    func pack(into bytes: inout [UInt8]) {
        switch self {
        case .begin(let settings):
            bytes.append(Kind.begin.rawValue)
            settings.pack(into: &bytes)
        case .run(let tools, let arguments, let secondsLeft, let fetched):
            bytes.append(Kind.run.rawValue)
            tools.pack(into: &bytes)
            arguments.pack(into: &bytes)
            secondsLeft.pack(into: &bytes)
            fetched.pack(into: &bytes)
        case .notice(let notice):
            bytes.append(Kind.notice.rawValue)
            notice.pack(into: &bytes)
        case .refusal(let error):
            bytes.append(Kind.refusal.rawValue)
            error.pack(into: &bytes)
        case .cancel: bytes.append(Kind.cancel.rawValue)
        }
    }

    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        guard let kind = Kind(rawValue: try reader.byte()) else { throw MalformedMessage() }
        switch kind {
        case .begin: self = .begin(settings: try reader.next())
        case .run:
            self = .run(
                tools: try reader.next(), arguments: try reader.next(), secondsLeft: try reader.next(),
                fetched: try reader.next())
        case .notice: self = .notice(try reader.next())
        case .refusal: self = .refusal(try reader.next())
        case .cancel: self = .cancel
        }
    }
}

extension WorkerReport: Packable {
    private enum Kind: UInt8 {
        case begins, announces, confirms, ends, done, failed
    }

    func pack(into bytes: inout [UInt8]) {
        switch self {
        case .begins(let place):
            bytes.append(Kind.begins.rawValue)
            place.pack(into: &bytes)
        case .announces(let effect):
            bytes.append(Kind.announces.rawValue)
            effect.pack(into: &bytes)
        case .confirms(let effect, let outcome):
            bytes.append(Kind.confirms.rawValue)
            effect.pack(into: &bytes)
            outcome.pack(into: &bytes)
        case .ends(let outcome):
            bytes.append(Kind.ends.rawValue)
            outcome.pack(into: &bytes)
        case .done: bytes.append(Kind.done.rawValue)
        case .failed(let error):
            bytes.append(Kind.failed.rawValue)
            error.pack(into: &bytes)
        }
    }

    init(unpacking reader: inout PackedReader) throws(MalformedMessage) {
        guard let kind = Kind(rawValue: try reader.byte()) else { throw MalformedMessage() }
        switch kind {
        case .begins: self = .begins(place: try reader.next())
        case .announces: self = .announces(try reader.next())
        case .confirms: self = .confirms(try reader.next(), outcome: try reader.next())
        case .ends: self = .ends(try reader.next())
        case .done: self = .done
        case .failed: self = .failed(try reader.next())
        }
    }
}

extension AgentError: PackableAsJSON {}
extension Effect: PackableAsJSON {}
extension EffectNotice: PackableAsJSON {}
