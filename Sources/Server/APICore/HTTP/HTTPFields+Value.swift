import HTTPTypes

extension HTTPFields {
    /// Returns the same as the subscript, which is slow because it joins even a single value generically.
    func value(of name: HTTPField.Name) -> String? {
        let fields = self[fields: name]
        return fields.count > 1 ? self[name] : fields.first?.value
    }
}
