/// A turn or a history item of a conversation.
struct ConversationRowKey: TableKey {
    let incarnation: UInt64
    let number: UInt64

    init(_ incarnation: UInt64, _ number: some UnsignedInteger) {
        self.incarnation = incarnation
        self.number = UInt64(number)
    }

    init?(bytes: ArraySlice<UInt8>) {
        var reader = ByteReader(bytes)
        guard let incarnation = reader.bigEndian(UInt64.self), let number = reader.bigEndian(UInt64.self),
            reader.isAtEnd
        else { return nil }
        self.init(incarnation, number)
    }

    func append(to bytes: inout [UInt8]) {
        bytes.appendBigEndian(incarnation)
        bytes.appendBigEndian(number)
    }

    static func < (left: ConversationRowKey, right: ConversationRowKey) -> Bool {
        (left.incarnation, left.number) < (right.incarnation, right.number)
    }
}
