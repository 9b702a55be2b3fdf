import JSON

/// Reads request members as their expected types, with DynamoDB's messages for mismatches.
///
/// As in DynamoDB, a null member counts as absent.
struct RequestReader {
    var json: JSONReader
    /// The wording of validation errors.
    var style = ValidationStyle.plain
    /// The endpoint against which ARNs are checked, or nil if they were already checked.
    let endpoint: ServiceEndpoint?
    /// The table ARNs that have been read so far.
    var arns = TableARNs()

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
    mutating func isPresent() throws(ServiceError) -> Bool {
        do throws(JSONError) {
            guard try self.json.isNullNext() else { return true }
            try self.json.null()
            return false
        } catch {
            throw ServiceError(error)
        }
    }

    mutating func kind() throws(ServiceError) -> JSONKind {
        do throws(JSONError) { return try self.json.kind() } catch { throw ServiceError(error) }
    }

    /// The error for the next value, which is not what was expected.
    mutating func typeMismatchError(_ expected: ExpectedJSONType) throws(ServiceError) -> ServiceError {
        switch try self.kind() {
        case .object: return JSONTypeMismatch.error(expected, .object)
        case .array:
            // DynamoDB's newer front end returns an empty message here.
            guard self.style != .uncounted else { return ServiceError(.serialization, "") }
            return JSONTypeMismatch.error(expected, .array)
        case .string: return JSONTypeMismatch.error(expected, .string)
        case .isTrue: return JSONTypeMismatch.error(expected, .isTrue)
        case .isFalse: return JSONTypeMismatch.error(expected, .isFalse)
        case .null: return JSONTypeMismatch.error(expected, .null)
        case .number:
            do throws(JSONError) {
                let isDecimal = try self.json.number().isDecimal
                return JSONTypeMismatch.error(expected, isDecimal ? .decimal : .integer)
            } catch {
                return ServiceError(error)
            }
        }
    }

    mutating func text(_ expected: ExpectedJSONType = .string) throws(ServiceError) -> JSONText {
        do throws(JSONError) {
            if let text = try self.json.stringIfNext() { return text }
        } catch {
            throw ServiceError(error)
        }
        throw try self.typeMismatchError(expected)
    }

    mutating func string() throws(ServiceError) -> String {
        let text = try self.text()
        return self.json.string(of: text)
    }

    mutating func bytes() throws(ServiceError) -> [UInt8] {
        let text = try self.text()
        return self.json.bytes(of: text)
    }

    mutating func bool() throws(ServiceError) -> Bool {
        do throws(JSONError) {
            switch try self.json.kind() {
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
    mutating func integer() throws(ServiceError) -> Int {
        guard try self.kind() == .number else { throw try self.typeMismatchError(.integer) }
        do throws(JSONError) {
            let (range, _) = try self.json.number()
            return RequestNumber.integerPart(self.json.bytes(of: range))
        } catch {
            throw ServiceError(error)
        }
    }

    mutating func beginObject(_ expected: ExpectedJSONType) throws(ServiceError) {
        do throws(JSONError) {
            if try self.json.beginIfNext(UInt8(ascii: "{")) { return }
        } catch {
            throw ServiceError(error)
        }
        throw try self.typeMismatchError(expected)
    }

    mutating func beginArray(_ expected: ExpectedJSONType) throws(ServiceError) {
        do throws(JSONError) {
            if try self.json.beginIfNext(UInt8(ascii: "[")) { return }
        } catch {
            throw ServiceError(error)
        }
        throw try self.typeMismatchError(expected)
    }

    mutating func beginTagged() throws(ServiceError) -> UInt8? {
        do throws(JSONError) { return try self.json.beginTagged() } catch {
            throw ServiceError(error)
        }
    }

    mutating func nextName() throws(ServiceError) -> JSONText? {
        do throws(JSONError) { return try self.json.nextName() } catch { throw ServiceError(error) }
    }

    /// Returns the name of the next non-null member.
    mutating func nextMember() throws(ServiceError) -> JSONText? {
        while let name = try self.nextName() {
            if try self.isPresent() { return name }
        }
        return nil
    }

    mutating func nextElement() throws(ServiceError) -> Bool {
        do throws(JSONError) { return try self.json.nextElement() } catch {
            throw ServiceError(error)
        }
    }

    mutating func skip() throws(ServiceError) {
        do throws(JSONError) { try self.json.skip() } catch { throw ServiceError(error) }
    }

    mutating func finish() throws(ServiceError) {
        do throws(JSONError) { try self.json.finish() } catch { throw ServiceError(error) }
    }

    /// The error for a member that an object has twice.
    func duplicateMemberError() -> ServiceError {
        ServiceError(JSONError(.duplicateName, at: self.json.offset))
    }
}
