public import DataModel
public import Expressions
import JSON

/// A name that an expression uses instead of an attribute's: `#n`.
public struct NameBinding: Equatable, Sendable {
    /// The placeholder, including its `#`.
    public var placeholder: [UInt8]
    public var name: [UInt8]

    public init(placeholder: [UInt8], name: [UInt8]) {
        self.placeholder = placeholder
        self.name = name
    }
}

/// A value that expressions use by name: `:v`.
public struct ValueBinding: Equatable, Sendable {
    /// The placeholder, including its `:`.
    public var placeholder: [UInt8]
    public var value: AttributeValue

    public init(placeholder: [UInt8], value: AttributeValue) {
        self.placeholder = placeholder
        self.value = value
    }
}

/// `ExpressionAttributeNames` and `ExpressionAttributeValues`, in the order of the request.
///
/// Nil when the request has no such member; each placeholder occurs once. That a member is not
/// empty and that placeholders are well formed is checked where the expressions are parsed.
public struct ExpressionBindings: Equatable, Sendable {
    public var names: [NameBinding]?
    public var values: [ValueBinding]?
    /// Whether the expressions were generated from a PartiQL statement's clauses.
    public var isFromStatement = false

    public init(names: [NameBinding]? = nil, values: [ValueBinding]? = nil) {
        self.names = names
        self.values = values
    }

    public var isEmpty: Bool { self.names == nil && self.values == nil }
}

extension ExpressionPlaceholders {
    public init(_ bindings: ExpressionBindings) throws(ExpressionError) {
        guard !bindings.isEmpty else {
            self.init()
            return
        }
        try self.init(
            names: bindings.names?.map { (key: $0.placeholder, name: $0.name) },
            values: bindings.values?.map { (key: $0.placeholder, value: $0.value) },
            isPartiQL: bindings.isFromStatement
        )
        self.areOperatorsCounted = bindings.isFromStatement
    }
}

/// Reads `ExpressionAttributeNames` and `ExpressionAttributeValues`.
enum ExpressionBindingsReader {
    /// The limit on the total JSON size of all values.
    private static let valuesBytesMax = 2 * 1_024 * 1_024

    static func readNames(_ reader: inout RequestReader) throws(ServiceError) -> [NameBinding] {
        var names: [NameBinding] = []
        try reader.beginObject(.map(of: "java.lang.String"))
        while let placeholder = try reader.nextMember() {
            let placeholder = reader.json.bytes(of: placeholder)
            let name = try reader.readStringBytes()
            guard name.count <= ItemLimits.attributeNameBytesMax else {
                throw reader.style.makeError(AttributeReader.nameTooLarge)
            }
            names.append(NameBinding(placeholder: placeholder, name: name))
        }
        guard !self.hasDuplicate(names.map(\.placeholder)) else {
            throw reader.duplicateMemberError()
        }
        return names
    }

    static func readValues(
        _ reader: inout RequestReader
    ) throws(ServiceError) -> ([ValueBinding], ServiceError?) {
        var values: [ValueBinding] = []
        var problem: ServiceError?
        var attributes = AttributeReader(reader.style)
        let start = reader.json.offset
        try reader.beginObject(AttributeReader.mapOfValues)
        while let name = try reader.nextName() {
            let placeholder = reader.json.bytes(of: name)
            // Beyond the limit, the values are only checked for their types.
            if reader.json.offset - start > self.valuesBytesMax { attributes.discardInput() }
            if let value = try attributes.readValue(&reader) {
                values.append(ValueBinding(placeholder: placeholder, value: value))
            } else if let violation = attributes.problem {
                problem = problem ?? violation.makeError(of: placeholder, reader.style)
                attributes.resetForNextValue()
            }
        }
        guard !self.hasDuplicate(values.map(\.placeholder)) else {
            throw reader.duplicateMemberError()
        }
        if reader.json.offset - start > self.valuesBytesMax {
            problem = reader.style.makeError("ExpressionAttributeValues exceeds max size")
        }
        return (values, problem)
    }

    static func hasDuplicate(_ names: [[UInt8]]) -> Bool {
        guard names.count > 1 else { return false }
        guard names.count > 8 else {
            for index in 1..<names.count where names[..<index].contains(names[index]) {
                return true
            }
            return false
        }
        let sorted = names.sorted(by: ByteComparison.isLess)
        return zip(sorted, sorted.dropFirst()).contains { $0 == $1 }
    }
}
