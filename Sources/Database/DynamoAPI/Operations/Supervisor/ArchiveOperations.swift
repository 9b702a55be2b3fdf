import HTTP
import JSON
import Primitives

/// A table as whoever has described it means it: another of its name is not meant.
public struct KnownTable: Equatable, Sendable {
    public var name: String
    /// `TableId`.
    public var id: String

    public init(name: String, id: String) {
        self.name = name
        self.id = id
    }

    static let members = "TableName string, TableId! string(1..64)"

    init(_ tree: RequestTree) { self.init(name: tree.table, id: tree.string("TableId") ?? "") }
}

/// What the keeper of backups asks of a region's catalog; each may be repeated.
///
/// No operations of the service: there, too, backups are another system's work.
public enum ArchiveOperation: Equatable, Sendable {
    /// Without an archive the table is archived no more.
    case order(KnownTable, TableArchive?)
    case list
    /// Makes a table that serves only once it is filled.
    case beginLoad(CreateTableRequest, TableLoad)
    /// It is filled, unless it was placed anew since its items were told this `placing`.
    case endLoad(KnownTable, placing: UInt64?)
    case abandonLoad(KnownTable)
}

/// A table that is archived, as `ListArchives` tells it.
public struct ArchivedTable: Equatable, Sendable {
    public var table: KnownTable
    public var archive: TableArchive
    /// Changes when its description may have.
    public var version: UInt64

    public init(_ table: KnownTable, _ archive: TableArchive, version: UInt64) {
        self.table = table
        self.archive = archive
        self.version = version
    }
}

extension ServiceOperation {
    static let orderArchive = ServiceOperation(
        "OrderArchive",
        "",
        members: KnownTable.members + ", Archive long(1..), IsContinuous boolean",
        isOfSupervisor: true
    ) { tree in
        let archive = tree.integer("Archive").map {
            TableArchive(id: UInt64($0), isContinuous: tree.bool("IsContinuous") ?? false)
        }
        return .table(.archive(.order(KnownTable(tree), archive)))
    }

    static let listArchives = ServiceOperation(
        "ListArchives",
        "",
        members: "",
        isOfSupervisor: true
    ) { _ in .table(.archive(.list)) }

    static let beginLoad = ServiceOperation(
        "BeginLoad",
        "",
        members: CreateTableRequest.members + "\nLoad! string(1..64), RestoreSummary",
        isOfSupervisor: true
    ) { (tree) throws(ServiceError) in
        let restore = tree.structure("RestoreSummary").map { summary in
            RestoreSummary(
                backup: summary.string("SourceBackupArn"),
                table: summary.string("SourceTableArn"),
                moment: summary.milliseconds("RestoreDateTime")
            )
        }
        let load = TableLoad(job: tree.string("Load") ?? "", restore: restore)
        return .table(.archive(.beginLoad(try CreateTableRequest(tree), load)))
    }

    static let endLoad = ServiceOperation(
        "EndLoad",
        "",
        members: KnownTable.members + ", Placing long(0..), IsAbandoned boolean",
        isOfSupervisor: true
    ) { tree in
        let placing = tree.integer("Placing").map { UInt64($0) }
        let table = KnownTable(tree)
        let isAbandoned = tree.bool("IsAbandoned") == true
        return .table(
            .archive(isAbandoned ? .abandonLoad(table) : .endLoad(table, placing: placing))
        )
    }
}

extension OperationResponse {
    /// `{}`.
    public static let noted = OperationResponse.written { _ in }

    public static func archives(_ tables: [ArchivedTable]) -> OperationResponse {
        .written { writer in
            writer.objects("Archives", tables) { writer, archived in
                writer.member("TableName", archived.table.name)
                writer.member("TableId", archived.table.id)
                writer.member("Archive", archived.archive.id)
                writer.member("IsContinuous", archived.archive.isContinuous)
                writer.member("Version", archived.version)
            }
        }
    }
}
