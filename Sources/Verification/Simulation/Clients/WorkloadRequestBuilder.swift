import DataModel
import DynamoAPI
import NodeCore
import Primitives

/// Builds the requests of simulated clients.
///
/// An item has a partition key `p`, an optional sort key `r`, its write's unique name `w`, a
/// counter `n` that updates increment, and attributes for indexes and TTL.
struct WorkloadRequestBuilder {
    static let table = "items"
    static let tableBytes = Array(WorkloadRequestBuilder.table.utf8)
    private static let update = Array("SET w = :w ADD n :one".utf8)
    private static let one = ValueBinding(":one", .number(DecimalNumber(1)))

    /// The table whose indexes are checked: the clients' table, or one restored from it.
    var table = WorkloadRequestBuilder.table
    let plan: SimulatedTableConfig
    let keys: [Item]
    /// Items without their write's name.
    private let templates: [Item]

    init(keys count: Int, padding: Int, _ plan: SimulatedTableConfig) {
        self.plan = plan
        var keys: [Item] = []
        var blanks: [Item] = []
        for number in 0..<count {
            var map = AttributeMap()
            if plan.hasSortKey {
                map[SimulatedTableConfig.AttributeNames.sort] = .string(Self.keyName(number))
            }
            map[SimulatedTableConfig.AttributeNames.partition] = .string(
                Self.partitionKey(of: number, in: plan)
            )
            keys.append(Item(map))
            if padding > 0 {
                map[SimulatedTableConfig.AttributeNames.padding] = .binary(
                    [UInt8](repeating: UInt8(number & 0xFF), count: padding)
                )
            }
            blanks.append(Item(map))
        }
        self.keys = keys
        self.templates = blanks
    }

    static func keyName(_ number: Int) -> [UInt8] { Array("k\(number)".utf8) }

    /// Returns a name such as `w17`; string interpolation is several times slower.
    static func makeWriteID(_ id: UInt64) -> [UInt8] {
        var name = [UInt8(ascii: "w")]
        DecimalTextWriter.append(UInt(id), to: &name)
        return name
    }

    /// Under a sort key four items share a partition key.
    static func partitionKey(of number: Int, in plan: SimulatedTableConfig) -> [UInt8] {
        plan.hasSortKey ? Array("p\(number / 4)".utf8) : self.keyName(number)
    }

    /// The key as histories have it: `k17`, or `p4|k17`.
    func keyTextForHistory(_ number: Int) -> [UInt8] {
        let partition = Self.partitionKey(of: number, in: self.plan)
        return self.plan.hasSortKey ? partition + [0x7C] + Self.keyName(number) : partition
    }

    /// Returns the history key for a stored key: token (8), length (2), partition key, sort key.
    func keyTextForHistory(stored key: [UInt8]) -> [UInt8] {
        let end = 10 + (Int(key[8]) << 8 | Int(key[9]))
        return Array(self.plan.hasSortKey ? key[10..<end] + [0x7C] + key[end...] : key[10..<end])
    }

    func makePut(key: Int, writeID write: [UInt8], attributes: IndexAndTTLAttributes) -> ItemWrite {
        var item = self.templates[key].settingAttribute(
            SimulatedTableConfig.AttributeNames.write,
            to: .string(write)
        )
        for (name, value) in attributes.present { item = item.settingAttribute(name, to: value) }
        return ItemWrite(table: Self.table, action: .put(item))
    }

    func makeUpdate(key: Int, writeID write: [UInt8], attributes: IndexAndTTLAttributes)
        -> ItemWrite
    {
        var bindings = [Self.one, ValueBinding(":w", .string(write))]
        var text = Self.update
        if !attributes.present.isEmpty || !attributes.absent.isEmpty {
            text = Array("SET w = :w".utf8)
            for (name, value) in attributes.present {
                text += Array(", ".utf8) + name + Array(" = :".utf8) + name
                bindings.append(ValueBinding(placeholder: Array(":".utf8) + name, value: value))
            }
            text += Array(" ADD n :one".utf8)
            for (index, name) in attributes.absent.enumerated() {
                text += Array((index == 0 ? " REMOVE " : ", ").utf8) + name
            }
        }
        let action = ItemWrite.Action.update(key: self.keys[key], text)
        var request = ItemWrite(table: Self.table, action: action)
        request.options.bindings = ExpressionBindings(values: bindings)
        return request
    }

    func makeDelete(key: Int) -> ItemWrite {
        ItemWrite(table: Self.table, action: .delete(key: self.keys[key]))
    }

    func makeGet(key: Int, isConsistent: Bool) -> GetItemRequest {
        var request = GetItemRequest(table: Self.table, key: self.keys[key])
        request.consistentRead = isConsistent
        return request
    }
}

extension ItemWrite {
    private static let isPrevious = Array("w = :previous".utf8)
    private static let isAbsent = Array("attribute_not_exists(p)".utf8)

    /// Adds the condition that the item comes from this write, or that it is absent if nil.
    func requiringVersion(_ previous: [UInt8]?) -> ItemWrite {
        var write = self
        write.options.condition = previous == nil ? Self.isAbsent : Self.isPrevious
        write.options.bindings.values = previous.map { [ValueBinding(":previous", .string($0))] }
        return write
    }
}

extension ValueBinding {
    init(_ placeholder: String, _ value: AttributeValue) {
        self.init(placeholder: Array(placeholder.utf8), value: value)
    }
}

extension CreateTableRequest {
    init(onDemand table: String, schema: KeySchema = SimulatedTableConfig().schema) {
        self.init(table: table, schema: schema)
        self.billingMode = .payPerRequest
    }
}
