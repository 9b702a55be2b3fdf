import HTTP
import JSON
import Primitives

/// Identifies one incarnation of a table, so that a recreated table with its name does not match.
public struct TableNameAndID: Equatable, Sendable {
    public var name: String
    /// `TableId`.
    public var id: String

    public init(name: String, id: String) {
        self.name = name
        self.id = id
    }

    static let members = "TableName string, TableId! string(1..64)"

    init(_ tree: ValidatedRequestJSON) {
        self.init(name: tree.table, id: tree.string(named: "TableId") ?? "")
    }
}

/// An idempotent request from the backup service to a region's catalog.
///
/// These operations are internal to Atoll. On AWS, a separate system also handles backups.
public enum ArchiveOperation: Equatable, Sendable {
    /// Sets a table's archive, or stops archiving if it is nil.
    case setArchive(TableNameAndID, TableArchive?)
    case list
    /// Creates a table that becomes active only after it is loaded.
    case beginLoad(CreateTableRequest, RestoreOrImportJob)
    /// Completes a load, unless the table's partitions were replaced after LoadItems returned
    /// `placing`.
    case endLoad(TableNameAndID, placing: UInt64?)
    case abandonLoad(TableNameAndID)
}

/// An entry in the response to `ListArchives`.
public struct ArchivedTable: Equatable, Sendable {
    public var table: TableNameAndID
    public var archive: TableArchive
    /// A version that changes whenever the table's description may have changed.
    public var version: UInt64

    public init(_ table: TableNameAndID, _ archive: TableArchive, version: UInt64) {
        self.table = table
        self.archive = archive
        self.version = version
    }
}

extension ServiceOperation {
    static let orderArchive = ServiceOperation(
        "OrderArchive",
        "",
        members: TableNameAndID.members + ", Archive long(1..), IsContinuous boolean",
        isSupervisorOnly: true
    ) { tree in
        let archive = tree.integer(named: "Archive").map {
            TableArchive(id: UInt64($0), isContinuous: tree.bool(named: "IsContinuous") ?? false)
        }
        return .table(.archive(.setArchive(TableNameAndID(tree), archive)))
    }

    static let listArchives = ServiceOperation(
        "ListArchives",
        "",
        members: "",
        isSupervisorOnly: true
    ) { _ in .table(.archive(.list)) }

    static let beginLoad = ServiceOperation(
        "BeginLoad",
        "",
        members: CreateTableRequest.members + "\nLoad! string(1..64), RestoreSummary",
        isSupervisorOnly: true
    ) { (tree) throws(ServiceError) in
        let restore = tree.structure(named: "RestoreSummary").map { summary in
            RestoreSummary(
                backup: summary.string(named: "SourceBackupArn"),
                table: summary.string(named: "SourceTableArn"),
                restoreTime: summary.time(named: "RestoreDateTime")
            )
        }
        let load = RestoreOrImportJob(job: tree.string(named: "Load") ?? "", restore: restore)
        return .table(.archive(.beginLoad(try CreateTableRequest(tree), load)))
    }

    static let endLoad = ServiceOperation(
        "EndLoad",
        "",
        members: TableNameAndID.members + ", Placing long(0..), IsAbandoned boolean",
        isSupervisorOnly: true
    ) { tree in
        let placing = tree.integer(named: "Placing").map { UInt64($0) }
        let table = TableNameAndID(tree)
        let isAbandoned = tree.bool(named: "IsAbandoned") == true
        return .table(
            .archive(isAbandoned ? .abandonLoad(table) : .endLoad(table, placing: placing))
        )
    }
}

extension OperationResponse {
    /// An empty JSON object.
    public static let acknowledged = OperationResponse.encodedJSONObject { _ in }

    public static func archiveList(_ tables: [ArchivedTable]) -> OperationResponse {
        .encodedJSONObject { writer in
            writer.writeObjectArray("Archives", tables) { writer, archived in
                writer.writeMember("TableName", archived.table.name)
                writer.writeMember("TableId", archived.table.id)
                writer.writeMember("Archive", archived.archive.id)
                writer.writeMember("IsContinuous", archived.archive.isContinuous)
                writer.writeMember("Version", archived.version)
            }
        }
    }
}
