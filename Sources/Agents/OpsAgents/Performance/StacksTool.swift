import AgentRuntime
import AnalysisKit

/// Where a program spends its time, by a profile of collapsed stacks, which flame graphs are drawn from.
struct StacksTool: RecordingTool {
    let name: ToolName = "stacks"
    let summary =
        "Reads collapsed stacks and lists the functions with the most self time and total time."

    private static let shown = 20
    /// Lines at the beginning of a file by which it is known.
    private static let sample = 20

    private static let hot = Rule(
        id: "profile.hot-function", severity: .medium, certainty: .measured,
        title: "One function takes much of the time",
        description: "The time goes into the function itself, not into what it calls.",
        remediation: "Make the function cheaper or call it less: look at its loops, and at who calls it so often.")
    private static let overhead = Rule(
        id: "profile.overhead", severity: .medium, certainty: .measured, title: "Runtime overhead",
        description:
            "This much of the time goes into what the language or the system does between the program's steps.",
        remediation:
            "Look in the flame graph at who causes it: objects made in loops, copies of large values, locks held long.")

    func examine(_ sources: Sources) throws(AgentError) -> Evidence {
        var profile = StackProfile()
        var files: [SourceFile] = []
        for file in sources.files where !file.language.isProgramming {
            try sources.interrupt.check()
            guard isProfile(file) else { continue }
            for place in file.lineStarts.indices {
                if place.isMultiple(of: 1_024) { try sources.interrupt.check() }
                profile.add(file.lineBytes(place + 1), file: files.count, line: place + 1)
            }
            files.append(file)
        }
        var evidence = evidence(about: files, of: sources)
        guard profile.samples > 0 else { return evidence }
        let all = Double(profile.samples)
        func share(_ samples: Int) -> String { "\(Grouped.tenths(100 * Double(samples) / all)) %" }
        func finding(_ rule: Rule, _ heaviest: StackProfile.Place, _ text: String) -> Finding {
            var finding = files[heaviest.file].finding(rule, at: 0, limits: sources.limits)
            finding.location.line = heaviest.line
            finding.evidence = text.shortened(toBytes: sources.limits.evidenceTextBytes)
            return finding
        }
        let functions = profile.functions.sorted { ($0.value.own, $1.key) > ($1.value.own, $0.key) }
        var findings = functions.filter { 4 * $0.value.own >= profile.samples && !StackProfile.isWaiting($0.key) }.map {
            finding(
                Self.hot, $0.value.heaviest,
                "\($0.key): \(share($0.value.own)) of \(Grouped.count(profile.samples)) samples")
        }
        findings += profile.overheads.filter { 5 * $0.value.own >= profile.samples }.map {
            finding(Self.overhead, $0.value.heaviest, "\($0.key): \(share($0.value.own)) of the samples")
        }
        evidence.setFindings(findings, limit: sources.limits.findingsPerTool)
        evidence.metrics = [
            Metric("samples", "samples", all), Metric("functions", "functions", Double(functions.count)),
        ]
        let first = functions[0]
        evidence.headline =
            "\(Grouped.many(profile.samples, "sample")) of \(Grouped.many(functions.count, "function")), most in "
            + "\(first.key.shortened(toBytes: 80)) with \(share(first.value.own))"
        func table(_ title: String, _ rows: [(key: String, value: StackProfile.Function)]) -> EvidenceTable {
            EvidenceTable(
                title: title,
                columns: [
                    .init("Function"), .init("Itself", isNumber: true), .init("Including callees", isNumber: true),
                ],
                rows: rows.map { [$0.key.shortened(toBytes: 120), share($0.value.own), share($0.value.total)] },
                limit: Self.shown)
        }
        let inclusive = profile.functions.sorted { ($0.value.total, $1.key) > ($1.value.total, $0.key) }
        evidence.tables = [
            table("Functions by self time", functions),
            table("Functions by total time", inclusive),
        ]
        return evidence
    }

    private func isProfile(_ file: SourceFile) -> Bool {
        var (stacks, hasCalls) = (0, false)
        for place in file.lineStarts.indices.prefix(Self.sample) {
            let line = file.lineBytes(place + 1)
            if line.allSatisfy(Ascii.isSpace) { continue }
            guard StackProfile.split(line) != nil else { return false }
            stacks += 1
            hasCalls = hasCalls || line.contains(59)
        }
        return stacks > 0 && hasCalls
    }
}
