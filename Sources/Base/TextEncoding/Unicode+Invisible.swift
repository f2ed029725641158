extension Unicode.Scalar {
    /// Whether it takes no space, changes the direction of writing, or ends a line for only some programs. A reader
    /// cannot see such a character, but a model reads it.
    public var isInvisible: Bool {
        guard !isASCII else { return false }
        switch properties.generalCategory {
        case .format, .lineSeparator, .paragraphSeparator: return true
        default: return properties.isDefaultIgnorableCodePoint
        }
    }

    /// Whether it is a joiner or a variation selector in a place where emoji and some scripts need one.
    public func shapes(_ previous: Unicode.Scalar) -> Bool {
        switch value {
        case 0xFE0E, 0xFE0F: !previous.isInvisible && previous.properties.isEmoji
        case 0x200C, 0x200D: previous.value == 0xFE0F || !previous.isASCII && !previous.isInvisible
        default: false
        }
    }
}
