import CArchive
import JSON
import Testing

@testable import AgentRuntime
@testable import AnalysisKit
@testable import OpsAgents

func table(_ text: String, _ format: DataFormat? = nil, limits: Limits = Limits()) throws -> DataTable {
    try table(bytes: Array(text.utf8), format, limits: limits)
}

func table(bytes: [UInt8], _ format: DataFormat? = nil, limits: Limits = Limits()) throws -> DataTable {
    let reader = TableReader(format: format, sampleValues: 1_000_000, limits: limits, interrupt: Interrupt())
    return try reader.tables(in: InputFile(bytes, named: "f", limits: limits, interrupt: Interrupt()), isTarget: true)[
        0]
}

func requestLog(_ text: String, _ arguments: [String: String] = [:], limits: Limits = Limits()) throws -> RequestLog {
    let arguments: JSONValue = [
        "data": .string(text), "format": arguments["format"].map(JSONValue.string) ?? .null,
        "duration_unit": arguments["duration_unit"].map(JSONValue.string) ?? .null,
    ]
    let folder = try TemporaryFolder()
    return try RequestLog(
        LogSources(
            arguments: arguments, workspace: Workspace(roots: [folder.path]), limits: limits, interrupt: Interrupt(),
            caches: RunCaches()))
}

extension DataColumn {
    var texts: [String] { frequent.map(\.text) }
}

enum Packing { case gzip, zip, tarGzip }

/// - Parameter entries: one, for `gzip`.
func packed(_ entries: [(path: String, bytes: [UInt8])], as packing: Packing) throws -> [UInt8] {
    let archive = try #require(archive_write_new())
    defer { archive_write_free(archive) }
    switch packing {
    case .gzip: archive_write_set_format_raw(archive)
    case .zip: archive_write_set_format_zip(archive)
    case .tarGzip: archive_write_set_format_pax_restricted(archive)
    }
    if packing != .zip { archive_write_add_filter_gzip(archive) }
    archive_write_set_bytes_in_last_block(archive, 1)
    let capacity = 65_536 + entries.reduce(0) { $0 + $1.bytes.count }
    return try [UInt8](unsafeUninitializedCapacity: capacity) { buffer, count in
        try withUnsafeMutablePointer(to: &count) { used in
            try #require(archive_write_open_memory(archive, buffer.baseAddress, capacity, used) == ARCHIVE_OK)
            for entry in entries {
                let header = try #require(archive_entry_new())
                defer { archive_entry_free(header) }
                archive_entry_set_pathname(header, entry.path)
                archive_entry_set_size(header, Int64(entry.bytes.count))
                archive_entry_set_filetype(header, 0o100000)
                try #require(archive_write_header(archive, header) == ARCHIVE_OK)
                try #require(archive_write_data(archive, entry.bytes, entry.bytes.count) == entry.bytes.count)
            }
            try #require(archive_write_close(archive) == ARCHIVE_OK)
        }
    }
}
