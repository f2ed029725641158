import SwiftProtobuf

/// What the schema or the canonical encoding does not have is left to the library.
extension CanonicalDecoder {
    func decodeSingularFloatField(value: inout Float) throws { throw Unusual() }
    func decodeSingularFloatField(value: inout Float?) throws { throw Unusual() }
    func decodeRepeatedFloatField(value: inout [Float]) throws { throw Unusual() }
    func decodeSingularDoubleField(value: inout Double) throws { throw Unusual() }
    func decodeSingularDoubleField(value: inout Double?) throws { throw Unusual() }
    func decodeRepeatedDoubleField(value: inout [Double]) throws { throw Unusual() }
    func decodeSingularInt32Field(value: inout Int32) throws { throw Unusual() }
    func decodeSingularInt32Field(value: inout Int32?) throws { throw Unusual() }
    func decodeRepeatedInt32Field(value: inout [Int32]) throws { throw Unusual() }
    func decodeSingularInt64Field(value: inout Int64) throws { throw Unusual() }
    func decodeSingularInt64Field(value: inout Int64?) throws { throw Unusual() }
    func decodeRepeatedInt64Field(value: inout [Int64]) throws { throw Unusual() }
    func decodeSingularSInt32Field(value: inout Int32) throws { throw Unusual() }
    func decodeSingularSInt32Field(value: inout Int32?) throws { throw Unusual() }
    func decodeRepeatedSInt32Field(value: inout [Int32]) throws { throw Unusual() }
    func decodeSingularSInt64Field(value: inout Int64) throws { throw Unusual() }
    func decodeSingularSInt64Field(value: inout Int64?) throws { throw Unusual() }
    func decodeRepeatedSInt64Field(value: inout [Int64]) throws { throw Unusual() }
    func decodeSingularFixed32Field(value: inout UInt32) throws { throw Unusual() }
    func decodeSingularFixed32Field(value: inout UInt32?) throws { throw Unusual() }
    func decodeRepeatedFixed32Field(value: inout [UInt32]) throws { throw Unusual() }
    func decodeSingularSFixed32Field(value: inout Int32) throws { throw Unusual() }
    func decodeSingularSFixed32Field(value: inout Int32?) throws { throw Unusual() }
    func decodeRepeatedSFixed32Field(value: inout [Int32]) throws { throw Unusual() }
    func decodeSingularSFixed64Field(value: inout Int64) throws { throw Unusual() }
    func decodeSingularSFixed64Field(value: inout Int64?) throws { throw Unusual() }
    func decodeRepeatedSFixed64Field(value: inout [Int64]) throws { throw Unusual() }
    func decodeRepeatedFixed64Field(value: inout [UInt64]) throws { throw Unusual() }
    func decodeRepeatedBoolField(value: inout [Bool]) throws { throw Unusual() }
    func decodeRepeatedEnumField<E: Enum>(value: inout [E]) throws { throw Unusual() }
    func decodeSingularGroupField<G: Message>(value: inout G?) throws { throw Unusual() }
    func decodeRepeatedGroupField<G: Message>(value: inout [G]) throws { throw Unusual() }
    func handleConflictingOneOf() throws { throw Unusual() }

    func decodeMapField<Key, Value: MapValueType>(
        fieldType: _ProtobufMap<Key, Value>.Type, value: inout _ProtobufMap<Key, Value>.BaseType
    ) throws { throw Unusual() }

    func decodeMapField<Key, Value>(
        fieldType: _ProtobufEnumMap<Key, Value>.Type, value: inout _ProtobufEnumMap<Key, Value>.BaseType
    ) throws where Value.RawValue == Int { throw Unusual() }

    func decodeMapField<Key, Value>(
        fieldType: _ProtobufMessageMap<Key, Value>.Type, value: inout _ProtobufMessageMap<Key, Value>.BaseType
    ) throws { throw Unusual() }

    func decodeExtensionField(
        values: inout ExtensionFieldValueSet, messageType: any Message.Type, fieldNumber: Int
    ) throws { throw Unusual() }
}
