import JSON

/// Reads request members as their expected types, with DynamoDB's messages for mismatches.
///
/// As in DynamoDB, a null member counts as absent.
struct RequestReader {
    var json: JSONReader
    /// The wording of validation errors.
    var style = ValidationErrorFormat.plain
    /// The endpoint against which ARNs are checked, or nil if they were already checked.
    let endpoint: ServiceEndpoint?
    /// The table ARNs that have been read so far.
    var arns = RequestTableARNs()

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
        do throws(JSONError) { return try self.json.nextElement() } catch {
            throw ServiceError(error)
        }
    }

    mutating func skipValue() throws(ServiceError) {
        do throws(JSONError) { try self.json.skipValue() } catch { throw ServiceError(error) }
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
