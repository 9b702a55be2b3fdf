import JSON

/// Reads request members as their expected types, with DynamoDB's messages for mismatches.
///
/// As in DynamoDB, a null member counts as absent. Every member and element that is read or skipped
/// counts toward ``RequestLimits/valuesMax``, so no decoder can collect more than that.
struct RequestReader {
    var json: JSONReader
    /// The wording of validation errors.
    var style = ValidationErrorFormat.plain
    /// The endpoint against which ARNs are checked, or nil if they were already checked.
    let endpoint: ServiceEndpoint?
    /// The table ARNs that have been read so far.
    var arns = RequestTableARNs()
    private var valuesLeft = RequestLimits.valuesMax

    init(_ input: UnsafeBufferPointer<UInt8>, at endpoint: ServiceEndpoint? = nil) {
        self.json = JSONReader(input)
        self.endpoint = endpoint
    }

    init(_ json: JSONReader) {
        self.json = json
        self.endpoint = nil
    }

    var region: String? { self.endpoint?.region }

    /// Returns whether the next value is non-null, consuming it if it is null.
    mutating func hasNonNullValue() throws(ServiceError) -> Bool {
        do throws(JSONError) {
            guard try self.json.isNullNext() else { return true }
            try self.json.expectNull()
            return false
        } catch {
            throw ServiceError(error)
        }
    }

    mutating func peekKind() throws(ServiceError) -> JSONKind {
        do throws(JSONError) { return try self.json.peekKind() } catch { throw ServiceError(error) }
    }

    /// The error for the next value, which is not what was expected.
    mutating func typeMismatchError(_ expected: ExpectedJSONType) throws(ServiceError)
        -> ServiceError
    {
        switch try self.peekKind() {
        case .object: return JSONTypeMismatch.makeError(expected: expected, found: .object)
        case .array:
            // DynamoDB's newer front end returns an empty message here.
            guard self.style != .uncounted else { return ServiceError(.serialization, "") }
            return JSONTypeMismatch.makeError(expected: expected, found: .array)
        case .string: return JSONTypeMismatch.makeError(expected: expected, found: .string)
        case .isTrue: return JSONTypeMismatch.makeError(expected: expected, found: .isTrue)
        case .isFalse: return JSONTypeMismatch.makeError(expected: expected, found: .isFalse)
        case .null: return JSONTypeMismatch.makeError(expected: expected, found: .null)
        case .number:
            do throws(JSONError) {
                let isDecimal = try self.json.readNumber().isDecimal
                return JSONTypeMismatch.makeError(
                    expected: expected,
                    found: isDecimal ? .decimal : .integer
                )
            } catch {
                return ServiceError(error)
            }
        }
    }

    mutating func readRawString(_ expected: ExpectedJSONType = .string) throws(ServiceError)
        -> JSONStringSpan
    {
        do throws(JSONError) {
            if let text = try self.json.readStringIfNext() { return text }
        } catch {
            throw ServiceError(error)
        }
        throw try self.typeMismatchError(expected)
    }

    mutating func readString() throws(ServiceError) -> String {
        let text = try self.readRawString()
        return self.json.decodeString(text)
    }

    mutating func readStringBytes() throws(ServiceError) -> [UInt8] {
        let text = try self.readRawString()
        return self.json.bytes(of: text)
    }

    mutating func readBool() throws(ServiceError) -> Bool {
        do throws(JSONError) {
            switch try self.json.peekKind() {
            case .isTrue:
                try self.json.expectTrue()
                return true
            case .isFalse:
                try self.json.expectFalse()
                return false
            case .object, .array, .string, .number, .null: break
            }
        } catch {
            throw ServiceError(error)
        }
        throw try self.typeMismatchError(.boolean)
    }

    /// Reads an integer, truncating fractions and saturating on overflow as DynamoDB does.
    mutating func readInteger() throws(ServiceError) -> Int {
        guard try self.peekKind() == .number else { throw try self.typeMismatchError(.integer) }
        do throws(JSONError) {
            let (range, _) = try self.json.readNumber()
            return RequestIntegerParser.integerPart(self.json.bytes(of: range))
        } catch {
            throw ServiceError(error)
        }
    }

    mutating func beginObject(_ expected: ExpectedJSONType) throws(ServiceError) {
        do throws(JSONError) {
            if try self.json.beginContainerIfNext(UInt8(ascii: "{")) { return }
        } catch {
            throw ServiceError(error)
        }
        throw try self.typeMismatchError(expected)
    }

    mutating func beginArray(_ expected: ExpectedJSONType) throws(ServiceError) {
        do throws(JSONError) {
            if try self.json.beginContainerIfNext(UInt8(ascii: "[")) { return }
        } catch {
            throw ServiceError(error)
        }
        throw try self.typeMismatchError(expected)
    }

    mutating func beginTypedValue() throws(ServiceError) -> UInt8? {
        do throws(JSONError) { return try self.json.beginTypeTaggedValue() } catch {
            throw ServiceError(error)
        }
    }

    mutating func nextName() throws(ServiceError) -> JSONStringSpan? {
        guard let name = try self.nextUncountedName() else { return nil }
        try self.countValue()
        return name
    }

    /// Returns the next name inside an item or attribute value, which has a limit of its own.
    @inline(__always)
    mutating func nextUncountedName() throws(ServiceError) -> JSONStringSpan? {
        do throws(JSONError) { return try self.json.nextName() } catch { throw ServiceError(error) }
    }

    /// Returns the name of the next non-null member.
    mutating func nextMember() throws(ServiceError) -> JSONStringSpan? {
        while let name = try self.nextName() {
            if try self.hasNonNullValue() { return name }
        }
        return nil
    }

    mutating func nextElement() throws(ServiceError) -> Bool {
        guard try self.nextUncountedElement() else { return false }
        try self.countValue()
        return true
    }

    /// Whether another element follows inside an attribute value, which has a limit of its own.
    @inline(__always)
    mutating func nextUncountedElement() throws(ServiceError) -> Bool {
        do throws(JSONError) { return try self.json.nextElement() } catch {
            throw ServiceError(error)
        }
    }

    /// Advances in a list of limited length, and counts its elements in `count`.
    ///
    /// Elements beyond `decodedMax` are only counted, so that a list of any length gets DynamoDB's
    /// error for its length. The caller must reject such a list.
    mutating func nextElement(counting count: inout Int, decodedMax: Int) throws(ServiceError)
        -> Bool
    {
        guard count >= decodedMax else {
            guard try self.nextElement() else { return false }
            count += 1
            return true
        }
        do throws(JSONError) {
            while try self.json.nextElement() {
                count += 1
                try self.json.skipValue()
            }
        } catch {
            throw ServiceError(error)
        }
        return false
    }

    mutating func skipValue() throws(ServiceError) {
        var valuesLeft = self.valuesLeft
        do throws(JSONError) { try self.json.skipValue(countingDown: &valuesLeft) } catch {
            throw ServiceError(error)
        }
        guard valuesLeft >= 0 else { throw .tooManyValues(limit: RequestLimits.valuesMax) }
        self.valuesLeft = valuesLeft
    }

    /// Reads the rest of the request as a tree.
    mutating func readTree() throws(ServiceError) -> JSONValue {
        guard !self.json.hasMoreValues(than: RequestLimits.treeValuesMax) else {
            throw .tooManyValues(limit: RequestLimits.treeValuesMax)
        }
        do throws(JSONError) {
            let value = try JSONValue(reading: &self.json)
            try self.json.expectEndOfInput()
            return value
        } catch {
            throw ServiceError(error)
        }
    }

    @inline(__always)
    mutating func countValue() throws(ServiceError) {
        guard self.valuesLeft > 0 else { throw .tooManyValues(limit: RequestLimits.valuesMax) }
        self.valuesLeft -= 1
    }

    mutating func expectEnd() throws(ServiceError) {
        do throws(JSONError) { try self.json.expectEndOfInput() } catch {
            throw ServiceError(error)
        }
    }

    /// The error for a member that an object has twice.
    func duplicateMemberError() -> ServiceError {
        ServiceError(JSONError(.duplicateName, at: self.json.offset))
    }
}
