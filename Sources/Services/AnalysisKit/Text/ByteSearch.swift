import Glibc

/// Plain search in bytes. The needles are a few bytes and the haystacks small, so the plain way is the fast one.
public enum ByteSearch {
    /// The position of the first occurrence of `needle`, or nil.
    @inlinable
    public static func first(
        _ needle: [UInt8], in haystack: some RandomAccessCollection<UInt8>
    ) -> Int? {
        needle.withUnsafeBufferPointer { needle in
            haystack.withContiguousStorageIfAvailable { position(of: needle, in: $0) } ?? nil
        }
    }

    /// True where `text` occurs, byte by byte.
    @inlinable
    public static func contains(_ text: String, in haystack: some RandomAccessCollection<UInt8>) -> Bool {
        var text = text
        return text.withUTF8 { needle in
            haystack.withContiguousStorageIfAvailable { position(of: needle, in: $0) != nil } ?? false
        }
    }

    @usableFromInline
    static func position(of needle: UnsafeBufferPointer<UInt8>, in bytes: UnsafeBufferPointer<UInt8>) -> Int? {
        guard let head = needle.first, let wanted = needle.baseAddress, let base = bytes.baseAddress else { return nil }
        var start = 0
        while start + needle.count <= bytes.count,
            let found = memchr(base + start, Int32(head), bytes.count - needle.count - start + 1)
        {
            start = UnsafeRawPointer(found) - UnsafeRawPointer(base)
            if memcmp(found, wanted, needle.count) == 0 { return start }
            start += 1
        }
        return nil
    }
}
