public import DataModel
public import JSON

/// Reads items that come in files, by the rules and in the words of those that come in requests.
public enum ItemJSON {
    /// The item that all of `bytes` spell: `{"name": {"S": "text"}, …}`.
    public static func read(_ bytes: [UInt8]) throws(ServiceError) -> Item {
        try bytes.withUnsafeBufferPointer { (buffer) throws(ServiceError) -> Item in
            var json = JSONReader(buffer)
            let item = try self.read(&json)
            var rest = RequestReader(json)
            try rest.finish()
            return item
        }
    }

    /// The item that comes next.
    ///
    /// - Throws: a validation error for an item that was read to its end and breaks a rule; a
    ///   serialization error for what is no item at all.
    public static func read(_ json: inout JSONReader) throws(ServiceError) -> Item {
        var reader = RequestReader(json)
        defer { json = reader.json }
        var attributes = AttributeReader(reserving: 256, .plain)
        if let item = try attributes.item(&reader) { return item }
        guard let problem = attributes.problem else { preconditionFailure("no item, no problem") }
        let isUnread =
            problem.layer == .shape || problem.text.hasPrefix(NumberError.malformed.message)
        throw ServiceError(isUnread ? .serialization : .validation, problem.text)
    }
}
