import AgentRuntime
import AnalysisKit

/// The parts of an xlsx file that its worksheets refer to.
final class Workbook {
    enum CellStyle { case number, date, time, percent, padded(digits: Int) }

    /// The visible worksheets, in their order.
    private(set) var sheets: [(name: String, part: String)] = []
    private(set) var styles: [CellStyle] = []
    /// The serial number of 1970-01-01.
    private(set) var epochDay: Double = 25_569
    private var strings: [UInt8] = []
    private var stringEnds: [UInt32] = []
    private let file: InputFile
    private let byteLimit: Int

    init(_ file: InputFile, limits: Limits) throws(AgentError) {
        self.file = file
        byteLimit = limits.ops.workbookTextBytes
        var targets: [String: (type: String, part: String)] = [:]
        try parse("xl/_rels/workbook.xml.rels") { event in
            guard case .begin(_, let attributes) = event, let id = attributes["Id"]?.text,
                let target = attributes["Target"]?.text
            else { return }
            let part = target.hasPrefix("/") ? String(target.dropFirst()) : "xl/\(target)"
            targets[id] = (attributes["Type"]?.text ?? "", part)
        }
        try parse("xl/workbook.xml") { [unowned self] event in
            guard case .begin(let name, let attributes) = event else { return }
            if let flag = attributes["date1904"], flag.equals("1") || flag.equals("true") { epochDay = 24_107 }
            guard name.equals("sheet"), attributes["state"]?.equals("visible") != false,
                let target = targets[attributes["id"]?.text ?? ""], target.type.hasSuffix("/worksheet")
            else { return }
            sheets.append((attributes["name"]?.excerpt(80) ?? "", target.part))
        }
        if let styles = targets.values.first(where: { $0.type.hasSuffix("/styles") }) { try readStyles(styles.part) }
        if let shared = targets.values.first(where: { $0.type.hasSuffix("/sharedStrings") }) {
            try readStrings(shared.part)
        }
    }

    func open(_ part: String) throws(AgentError) -> ByteWindow {
        guard let window = try file.zipEntry(part) else {
            throw .unreadable(path: file.path, reason: "is not an xlsx workbook: \(part) is missing")
        }
        return window
    }

    func string(_ index: Int) -> ArraySlice<UInt8> {
        guard stringEnds.indices.contains(index) else { return [] }
        return strings[(index == 0 ? 0 : Int(stringEnds[index - 1]))..<Int(stringEnds[index])]
    }

    private func parse(_ part: String, _ handle: @escaping (XMLPart.Event) -> Void) throws(AgentError) {
        let window = try open(part)
        let parser = try XMLPart(window, handle: handle)
        while try parser.advance(by: 65_536) {
            guard strings.count + 4 * stringEnds.count <= byteLimit, window.bytesRead <= 4 * byteLimit else {
                throw .unreadable(
                    path: file.path, reason: "has more than \(byteLimit >> 20) MiB of text; export the sheet as CSV")
            }
        }
    }

    private func readStrings(_ part: String) throws(AgentError) {
        var (isText, isPhonetic) = (false, false)
        try parse(part) { [unowned self] event in
            switch event {
            case .begin(let name, _):
                if name.equals("rPh") { isPhonetic = true }
                isText = name.equals("t") && !isPhonetic
            case .text(let text):
                if isText { strings += text }
            case .end(let name):
                isText = false
                if name.equals("rPh") { isPhonetic = false }
                if name.equals("si") { stringEnds.append(UInt32(clamping: strings.count)) }
            }
        }
    }

    private func readStyles(_ part: String) throws(AgentError) {
        var (custom, isInCellFormats): ([Int: CellStyle], Bool) = ([:], false)
        try parse(part) { [unowned self] event in
            if case .end(let name) = event, name.equals("cellXfs") { isInCellFormats = false }
            guard case .begin(let name, let attributes) = event else { return }
            if name.equals("cellXfs") { isInCellFormats = true }
            let id = attributes["numFmtId"].flatMap { Int($0.text) } ?? 0
            if let code = attributes["formatCode"] { custom[id] = Self.style(ofCode: code) }
            if isInCellFormats, name.equals("xf") { styles.append(custom[id] ?? Self.style(ofBuiltIn: id)) }
        }
    }

    private static func style(ofBuiltIn id: Int) -> CellStyle {
        switch id {
        case 9, 10: .percent
        case 14...17, 22, 27...31, 36, 50...58: .date
        case 18...21, 32...35, 45...47: .time
        default: .number
        }
    }

    private static func style(ofCode code: Bytes) -> CellStyle {
        if code.count > 1, code.count <= 20, code.allSatisfy({ $0 == "0" }) { return .padded(digits: code.count) }
        var (symbols, index): ([UInt8], Int) = ([], 0)
        while index < code.count {
            switch Unicode.Scalar(code[index]) {
            case "\"": index = code.position(of: Ascii.quote, from: index + 1) ?? code.count
            case "[": index = code.position(of: Ascii.closeBracket, from: index) ?? code.count
            case "\\", "_", "*": index += 1
            default: symbols.append(Ascii.lowercased(code[index]))
            }
            index += 1
        }
        if symbols.contains(where: { $0 == "y" || $0 == "d" }) { return .date }
        if symbols.contains(where: { $0 == "h" || $0 == "s" || $0 == ":" }) { return .time }
        return symbols.contains { $0 == "%" } ? .percent : .number
    }
}
