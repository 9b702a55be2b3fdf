import DataModel
import JSON
import Primitives

/// Reads attributes from DynamoDB JSON directly into packed form.
///
/// Like DynamoDB, it checks the types of an entire request before any value rule. A wrong type
/// throws immediately. A violated rule is recorded in ``problem``, and the remaining input is
/// parsed but discarded. An item or value with more members than fit in 400 KB is such a violation.
struct AttributeReader {
    /// The first rule that a value breaks: a ValidationException.
    private(set) var problem: AttributeViolation?
    private var writer: PackedValueWriter
    private let style: ValidationErrorFormat
    /// Whether further input is validated without being written.
    private var isDiscarding = false

    init(reserving capacity: Int = 0, _ style: ValidationErrorFormat) {
        self.writer = PackedValueWriter(reserving: capacity)
        self.style = style
    }

    static let emptyValue =
        "Supplied AttributeValue is empty, must contain exactly one of the supported datatypes"
    static let severalTypes =
        "Supplied AttributeValue has more than one datatypes set, must contain exactly one of the "
        + "supported datatypes"
    static let invalid = "One or more parameter values were invalid: "
    static let nameTooLarge = "Attribute name is too large, must be less than 65536 bytes"
    static let mapOfValues = ExpectedJSONType.map(
        of: "com.amazonaws.dynamodb.v20120810.AttributeValue"
    )

    private mutating func recordViolation(
        _ problem: @autoclosure () -> String,
        _ layer: AttributeViolation.ValidationStage = .content
    ) {
        if self.problem == nil {
            let text = RequestLimits.abbreviated(problem())
            self.problem = AttributeViolation(text: text, layer: layer)
        }
        self.isDiscarding = true
    }

    @inline(__always)
    private mutating func checkMemberCount() {
        guard self.writer.hasTooManyMembers else { return }
        self.recordViolation(ServiceError.itemTooLarge.message, .size)
    }

    /// Reads a map of attributes; nil once there is a problem.
    mutating func readItem(_ reader: inout RequestReader) throws(ServiceError) -> Item? {
        if !self.isDiscarding { self.writer.beginItem() }
        try reader.beginObject(Self.mapOfValues)
        try self.readMapEntries(&reader)
        guard !self.isDiscarding else { return nil }
        do throws(ValueError) {
            return try self.writer.endItem()
        } catch {
            throw reader.duplicateMemberError()
        }
    }

    /// Reads a structure member or list element as a tree, or returns nil after a problem.
    mutating func readValue(
        _ reader: inout RequestReader,
        isMember: Bool = false
    ) throws(ServiceError) -> AttributeValue? {
        try self.readTypedValue(&reader, isMember: isMember)
        return self.isDiscarding ? nil : self.writer.finishValue().unpacked()
    }

    /// Checks further values without returning them, until ``resetForNextValue()``.
    mutating func discardInput() { self.isDiscarding = true }

    /// Resets the reader for the next value.
    mutating func resetForNextValue() {
        self.problem = nil
        self.isDiscarding = false
        self.writer.reset()
    }

    private mutating func readMapEntries(_ reader: inout RequestReader) throws(ServiceError) {
        while let name = try reader.nextUncountedName() {
            self.checkMemberCount()
            if name.range.isEmpty {
                let isPlain = self.style == .plain
                self.recordViolation(
                    isPlain
                        ? "Empty attribute name"
                        : Self.invalid + "Attribute names must not be empty"
                )
            } else if name.range.count > ItemLimits.attributeNameBytesMax {
                self.recordViolation(Self.nameTooLarge)
            }
            if !self.isDiscarding { reader.json.withBytes(of: name) { self.writer.writeName($0) } }
            try self.readTypedValue(&reader)
        }
    }

    /// Reads `{"S": "text"}` and its like.
    private mutating func readTypedValue(
        _ reader: inout RequestReader,
        isMember: Bool = false
    ) throws(ServiceError) {
        var seen: UInt16 = 0
        if let letter = try reader.beginTypedValue() {
            if let type = Self.attributeType(forLetter: letter) {
                seen = 1 << UInt16(type.rawValue)
                try self.readPayload(of: type, from: &reader)
            } else {
                try reader.skipValue()
            }
            if seen != 0, reader.json.endTypeTaggedValue() { return }
        } else {
            guard try reader.hasNonNullValue() else {
                return self.recordViolation(Self.emptyValue, .shape)
            }
            try reader.beginObject(
                isMember ? .fieldStructure("AttributeValue") : .valueStructure("AttributeValue")
            )
        }
        try self.readRemainingTypeKeys(&reader, seen: &seen)
    }

    /// Reads the remaining members of an attribute value.
    private mutating func readRemainingTypeKeys(
        _ reader: inout RequestReader,
        seen: inout UInt16
    ) throws(ServiceError) {
        var nulls: UInt16 = 0
        while let code = try reader.nextUncountedName() {
            guard let type = self.attributeType(forCode: code, in: reader) else {
                try reader.skipValue()
                continue
            }
            let bit: UInt16 = 1 << UInt16(type.rawValue)
            guard seen & bit == 0 else { throw reader.duplicateMemberError() }
            guard try reader.hasNonNullValue() else {
                // Some clients send every absent type as null, so only repetitions are counted.
                if nulls & bit != 0 { try reader.countValue() }
                nulls |= bit
                continue
            }
            // Errors in a second value take precedence over the error for having two types.
            if seen != 0 { self.isDiscarding = true }
            seen |= bit
            try self.readPayload(of: type, from: &reader)
        }
        if seen == 0 { return self.recordViolation(Self.emptyValue, .shape) }
        if seen.nonzeroBitCount > 1 { self.recordViolation(Self.severalTypes, .shape) }
    }

    private static func attributeType(forLetter letter: UInt8) -> AttributeType? {
        switch letter {
        case UInt8(ascii: "S"): .string
        case UInt8(ascii: "N"): .number
        case UInt8(ascii: "B"): .binary
        case UInt8(ascii: "L"): .list
        case UInt8(ascii: "M"): .map
        default: nil
        }
    }

    private func attributeType(forCode code: JSONStringSpan, in reader: RequestReader)
        -> AttributeType?
    {
        reader.json.withBytes(of: code) { bytes in
            switch bytes.count {
            case 1: Self.attributeType(forLetter: bytes[0])
            case 2 where bytes[1] == UInt8(ascii: "S"):
                switch bytes[0] {
                case UInt8(ascii: "S"): .stringSet
                case UInt8(ascii: "N"): .numberSet
                case UInt8(ascii: "B"): .binarySet
                default: nil
                }
            case 4: AttributeType(code: Array(bytes))
            default: nil
            }
        }
    }

    private mutating func readPayload(
        of type: AttributeType,
        from reader: inout RequestReader
    ) throws(ServiceError) {
        switch type {
        case .string:
            let text = try reader.readRawString()
            if !self.isDiscarding {
                reader.json.withBytes(of: text) { self.writer.writeString($0) }
            }
        case .number:
            let text = try reader.readRawString()
            if let number = self.parseNumber(text, reader), !self.isDiscarding {
                self.writer.writeNumber(number)
            }
        case .binary:
            let bytes = try self.readBinary(&reader)
            if !self.isDiscarding { self.writer.writeBinary(bytes) }
        case .bool:
            let value = try reader.readBool()
            if !self.isDiscarding { self.writer.writeBool(value) }
        case .null:
            if try reader.readBool() {
                if !self.isDiscarding { self.writer.writeNull() }
            } else {
                self.recordViolation(
                    Self.invalid + "Null attribute value types must have the value of true"
                )
            }
        case .list: try self.readList(&reader)
        case .map: try self.readMap(&reader)
        case .stringSet, .numberSet, .binarySet: try self.readSet(type, &reader)
        }
    }

    private mutating func parseNumber(_ text: JSONStringSpan, _ reader: RequestReader)
        -> DecimalNumber?
    {
        do throws(NumberError) {
            return try reader.json.withBytes(of: text) { (bytes) throws(NumberError) in
                try DecimalNumber(text: bytes)
            }
        } catch {
            self.recordViolation(
                error.message + (error == .malformed ? ": " + reader.json.decodeString(text) : ""),
                .number
            )
            return nil
        }
    }

    private func readBinary(_ reader: inout RequestReader) throws(ServiceError) -> [UInt8] {
        let text = try reader.readRawString(.blob)
        do throws(Base64Error) {
            return try reader.json.withBytes(of: text) { (bytes) throws(Base64Error) in
                try Base64.decode(bytes)
            }
        } catch {
            throw ServiceError(.serialization, error.message)
        }
    }

    // MARK: Containers

    private mutating func readList(_ reader: inout RequestReader) throws(ServiceError) {
        try reader.beginArray(.list)
        self.beginListOrMap { writer throws(ValueError) in try writer.beginList() }
        while try reader.nextUncountedElement() {
            self.checkMemberCount()
            try self.readTypedValue(&reader)
        }
        if !self.isDiscarding { self.writer.endList() }
    }

    private mutating func readMap(_ reader: inout RequestReader) throws(ServiceError) {
        try reader.beginObject(Self.mapOfValues)
        self.beginListOrMap { writer throws(ValueError) in try writer.beginMap() }
        try self.readMapEntries(&reader)
        guard !self.isDiscarding else { return }
        do throws(ValueError) {
            try self.writer.endMap()
        } catch {
            throw reader.duplicateMemberError()
        }
    }

    private mutating func beginListOrMap(
        _ body: (inout PackedValueWriter) throws(ValueError) -> Void
    ) {
        guard !self.isDiscarding else { return }
        do throws(ValueError) {
            try body(&self.writer)
        } catch {
            self.recordViolation(
                "Nesting Levels have exceeded supported limits: Attributes in the item have nested "
                    + "levels beyond supported limit",
                .nesting
            )
        }
    }

    private mutating func readSet(
        _ type: AttributeType,
        _ reader: inout RequestReader
    ) throws(ServiceError) {
        let start = reader.json.offset
        try reader.beginArray(.list)
        if !self.isDiscarding { self.writer.beginSet(type) }
        while try reader.nextUncountedElement() {
            self.checkMemberCount()
            if try reader.hasNonNullValue() {
                try self.readSetMember(type, &reader)
            } else {
                self.recordViolation(Self.invalid + "A set may not have a null member")
            }
        }
        guard !self.isDiscarding else { return }
        do throws(ValueError) {
            try self.writer.endSet()
        } catch {
            let message = self.invalidSetMessage(error, type: type, start: start, reader: reader)
            self.recordViolation(message)
        }
    }

    private mutating func readSetMember(
        _ type: AttributeType,
        _ reader: inout RequestReader
    ) throws(ServiceError) {
        switch type {
        case .numberSet:
            let text = try reader.readRawString()
            if let number = self.parseNumber(text, reader), !self.isDiscarding {
                self.writer.writeSetMember(number)
            }
        case .binarySet:
            let bytes = try self.readBinary(&reader)
            if !self.isDiscarding { self.writer.writeSetMember(bytes) }
        case .stringSet, .string, .number, .binary, .bool, .null, .list, .map:
            let text = try reader.readRawString()
            if !self.isDiscarding {
                reader.json.withBytes(of: text) { self.writer.writeSetMember($0) }
            }
        }
    }

    /// Returns DynamoDB's type-specific message for an empty set or one with duplicates.
    ///
    /// It rereads the members from offset `start`, because the message shows them as sent.
    private func invalidSetMessage(
        _ error: ValueError,
        type: AttributeType,
        start: Int,
        reader: RequestReader
    ) -> String {
        guard case .duplicateMember = error else {
            return switch type {
            case .stringSet: Self.invalid + "An string set  may not be empty"
            case .numberSet: Self.invalid + "An number set  may not be empty"
            case .binarySet, .string, .number, .binary, .bool, .null, .list, .map:
                Self.invalid + "Binary sets should not be empty"
            }
        }
        guard type != .numberSet else {
            return Self.invalid + "Input collection contains duplicates."
        }
        let members = reader.json.readStringArray(at: start)
        guard type == .binarySet else {
            let list = members.map { "\"\($0)\"" }.joined(separator: ", ")
            return Self.invalid + "Input collection [\(list)] contains duplicates."
        }
        let list = Self.membersUpToFirstDuplicate(members).map { "\"\($0)\"" }.joined(
            separator: ","
        )
        return Self.invalid + "Input collection [\(list)]of type BS contains duplicates."
    }

    /// Lists binaries as DynamoDB does: those before the first duplicate in byte order, then the
    /// duplicate.
    private static func membersUpToFirstDuplicate(_ members: [String]) -> [String] {
        var seen: [[UInt8]: String] = [:]
        for text in members {
            let encoded = Array(text.utf8)
            let bytes = (try? encoded.withUnsafeBytes { try Base64.decode($0) }) ?? []
            guard seen.updateValue(text, forKey: bytes) == nil else {
                return seen.sorted { ByteComparison.isLess($0.key, $1.key) }.map(\.value) + [text]
            }
        }
        return members
    }
}
