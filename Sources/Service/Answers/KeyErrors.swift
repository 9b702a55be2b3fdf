public import DataModel

extension ServiceError {
    /// What a bad key of a whole item (PutItem) answers.
    public static func itemKey(_ error: KeyError) -> ServiceError {
        switch error {
        case .missing(let attribute):
            .validation(
                "One or more parameter values were invalid: Missing the key "
                    + "\(text(attribute.name)) in the item"
            )
        case .typeMismatch(let attribute, let actual):
            .validation(
                "One or more parameter values were invalid: Type mismatch for key "
                    + "\(text(attribute.name)) expected: "
                    + "\(attribute.type.attributeType.code) actual: \(actual.code)"
            )
        case .empty, .tooLong, .extraAttribute:
            self.keyValue(error)
        }
    }

    /// What a bad `Key` (GetItem, UpdateItem, DeleteItem, batches) answers.
    public static func key(_ error: KeyError) -> ServiceError {
        switch error {
        case .missing, .typeMismatch, .extraAttribute:
            .validation("The provided key element does not match the schema")
        case .empty, .tooLong:
            self.keyValue(error)
        }
    }

    /// What a bad `ExclusiveStartKey` answers; of an empty attribute a scan tells as of a value of
    /// the table's `index`, if it has any.
    public static func startKey(_ error: KeyError, emptyIn index: String?) -> ServiceError {
        let invalid = Self.invalidStartKey.message
        switch error {
        case .missing, .extraAttribute: return self.invalidStartKey
        case .typeMismatch:
            return .validation(invalid + ": The provided key element does not match the schema")
        case .empty:
            guard let index else { return self.keyValue(error) }
            let fault = IndexKeyFault(index: index, fault: error)
            return .indexKey(fault, isComputed: false, isUpdate: false)
        case .tooLong: return .validation("\(invalid): \(self.keyValue(error).message)")
        }
    }

    public static let invalidStartKey = ServiceError.validation(
        "The provided starting key is invalid"
    )

    public static let startKeyOutsideQuery = ServiceError.validation(
        "The provided starting key is outside query boundaries based on provided conditions"
    )

    private static func keyValue(_ error: KeyError) -> ServiceError {
        switch error {
        case .empty(let attribute):
            let kind = attribute.type == .binary ? "binary" : "string"
            return .validation(
                "One or more parameter values are not valid. The AttributeValue for a key "
                    + "attribute cannot contain an empty \(kind) value. Key: "
                    + text(attribute.name)
            )
        case .tooLong(_, let isSortKey, let limit):
            return isSortKey
                ? .validation(
                    "One or more parameter values were invalid: Aggregated size of all range keys "
                        + "has exceeded the size limit of \(limit) bytes"
                )
                : .validation(
                    "One or more parameter values were invalid: Size of hashkey has exceeded the "
                        + "maximum size limit of\(limit) bytes"
                )
        case .missing, .typeMismatch, .extraAttribute:
            return .validation("The provided key element does not match the schema")
        }
    }

    private static func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
}

extension ServiceError {
    /// What a value that no index key can have answers: one of the request, or one that an update
    /// has computed.
    public static func indexKey(_ fault: IndexKeyFault, isComputed: Bool, isUpdate: Bool)
        -> ServiceError
    {
        let invalid = "One or more parameter values were invalid: "
        let computed = "The update expression attempted to update the secondary index key "
        switch fault.fault {
        case .typeMismatch where isComputed: return .validation(computed + "to unsupported type")
        case .typeMismatch(let attribute, let actual):
            return .validation(
                invalid + "Type mismatch for Index Key \(Self.text(attribute.name)) Expected: "
                    + "\(attribute.type.attributeType.code) Actual: \(actual.code) "
                    + "IndexName: \(fault.index)"
            )
        case .tooLong where isComputed: return .validation(computed + "beyond allowed size limits")
        case .tooLong(let attribute, _, let limit):
            return .validation(
                invalid + "Size limit exceeded for Index Key \(Self.text(attribute.name)) Actual "
                    + "Size: \(fault.size) bytes Max Size: \(limit) bytes IndexName: \(fault.index)"
            )
        case .empty(let attribute):
            let kind = attribute.type == .binary ? "binary" : "string"
            let value =
                isUpdate
                ? "The update expression attempted to update a secondary index key to a value that "
                    + "is not supported."
                : "A value specified for a secondary index key is not supported."
            let place =
                isUpdate
                ? "" : " IndexName: \(fault.index), IndexKey: \(Self.text(attribute.name))"
            return .validation(
                "One or more parameter values are not valid. \(value) The AttributeValue for a key "
                    + "attribute cannot contain an empty \(kind) value.\(place)"
            )
        case .missing, .extraAttribute:
            return .validation(invalid + "Missing the key of index \(fault.index)")
        }
    }
}
