import DynamoAPI
import History
import JSON

/// A table that a region gets when an operation is carried out.
struct RecordedBirth: Equatable {
    var table: String
    var region: String
    /// The region of whose table it is a replica; nil for a new table.
    var origin: String?
    /// It begins with items.
    var isLoaded = false
    var isStrong = false

    private static let loads = [
        ServiceOperation.restoreTableFromBackup, .restoreTableToPointInTime, .importTable,
    ].map { Array($0.target.utf8) }

    /// What a restore or an import makes; nil for any other request.
    static func load(
        _ asked: (bytes: [UInt8], target: Range<Int>, body: Range<Int>),
        in region: String
    ) -> RecordedBirth? {
        guard self.loads.contains(where: { $0.elementsEqual(asked.bytes[asked.target]) }),
            let json = try? JSONValue(parsing: asked.bytes, in: asked.body),
            let name = json["TargetTableName"] ?? json["TableCreationParameters"]?["TableName"]
        else { return nil }
        return name.string.map { RecordedBirth(table: $0, region: region, isLoaded: true) }
    }

    /// What an operation makes in its own region and in others; nothing, for most.
    static func all(in operation: Operation, of region: String) -> [RecordedBirth] {
        switch operation {
        case .table(.create(let request)): [RecordedBirth(table: request.table, region: region)]
        case .table(.update(let request)):
            request.replicas.compactMap { update in
                guard case .create(let other) = update else { return nil }
                return RecordedBirth(
                    table: request.table,
                    region: other,
                    origin: region,
                    isStrong: request.isStrong
                )
            }
        default: []
        }
    }
}
