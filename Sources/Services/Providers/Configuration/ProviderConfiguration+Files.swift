extension ProviderConfiguration {
    /// Whether the model reads a file of this type. Nil if it may, and the provider declares nothing.
    func reads(_ mediaType: String) -> Bool? {
        if mediaType == FileSource.pdfType {
            guard self.dialect.readsPDFs != false else { return false }
            // A model reads the pages of a PDF as images.
            return self.quirks.takesPDFs ?? (self.quirks.takesImages == false ? false : self.dialect.readsPDFs)
        }
        if FileSource.audioFormats[mediaType] != nil { return self.dialect == .openAIChat ? nil : false }
        return self.dialect.imageTypes.contains(mediaType) ? self.quirks.takesImages : false
    }
}
