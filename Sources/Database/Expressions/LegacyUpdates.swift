public import DataModel

/// One entry of `AttributeUpdates`, the parameter that update expressions replaced.
public struct LegacyUpdate: Equatable, Sendable {
    /// `Action`.
    public enum Action: UInt8, CaseIterable, Sendable {
        case put, delete, add
    }

    public var attribute: [UInt8]
    public var action: Action
    /// The operand, which only a `delete` may omit.
    public var value: AttributeValue?

    public init(attribute: [UInt8], action: Action, value: AttributeValue?) {
        self.attribute = attribute
        self.action = action
        self.value = value
    }

    /// Rejects a value that is invalid for the action, with DynamoDB's message.
    public func validate() throws(ExpressionError) {
        let invalid = "One or more parameter values were invalid: "
        guard let value = self.value else {
            guard self.action == .delete else {
                throw ExpressionError(
                    invalid + "Only DELETE action is allowed when no attribute value is specified"
                )
            }
            return
        }
        switch self.action {
        case .put: return
        case .delete:
            guard value.type.isSet else {
                throw ExpressionError(
                    invalid + "DELETE action with value is not supported for the type "
                        + value.type.code
                )
            }
        case .add:
            guard value.type.isSet || value.type == .number || value.type == .list else {
                throw ExpressionError(
                    invalid + "ADD action is not supported for the type " + value.type.code
                )
            }
        }
    }
}

extension UpdateExpression {
    /// The maximum number of `AttributeUpdates` entries.
    public static let legacyMax = 10_000

    /// Converts `AttributeUpdates` to an update expression, or returns nil if there are none.
    public init?(_ legacy: [LegacyUpdate]) {
        guard !legacy.isEmpty else { return nil }
        precondition(legacy.count <= Self.legacyMax, "checked by the decoder")
        var actions: [UpdateAction] = []
        var operands: [UpdateOperand] = []
        var paths = DocumentPathTable()
        var values: [PackedValue] = []
        func addOperand(_ operand: UpdateOperand) -> UInt16 {
            operands.append(operand)
            return UInt16(operands.count - 1)
        }
        for update in legacy {
            let path = paths.beginPath(with: update.attribute)
            guard let value = update.value else {
                actions.append(.remove(path))
                continue
            }
            values.append(PackedValue(value))
            let index = UInt32(values.count - 1)
            switch update.action {
            case .put: actions.append(.set(path, addOperand(.value(index))))
            case .delete: actions.append(.delete(path, index))
            case .add where value.type == .list:
                values.append(PackedValue(.list([])))
                let empty = addOperand(.value(index + 1))
                let old = addOperand(.ifNotExists(path, empty))
                let tail = addOperand(.value(index))
                actions.append(.set(path, addOperand(.listAppend(old, tail))))
            case .add: actions.append(.add(path, index))
            }
        }
        self.init(
            actions: actions,
            operands: operands,
            paths: paths,
            values: values,
            limitsRequestSize: false
        )
        self.isLegacy = true
    }
}

extension ProjectionExpression {
    /// The maximum number of `AttributesToGet` entries.
    public static let attributesMax = 10_000

    /// The projection that `AttributesToGet` means: whole attributes, each once.
    public init(attributes: [[UInt8]]) {
        precondition(attributes.count <= Self.attributesMax, "checked by the decoder")
        var paths = DocumentPathTable()
        let references = attributes.map { paths.beginPath(with: $0) }
        self.init(references, paths)
    }
}
