import AWSProtocols
import BackupService
import ClusterProcesses
import ClusterReports
import CommandKit
import JSON
import KMSService
import Primitives
import Topology

/// Archives the tables that have been without their keys for too long.
///
/// The archival is saved first, and is for good from then on; its backup follows. Every step may
/// be repeated, so a region that is down, or a restart, only delays it.
@MainLoop final class Archivist {
    private unowned let host: KeyHost
    private let context: ServiceContext
    private let processes: Processes
    private var cluster: ClusterContext { self.processes.cluster }
    private let backups: BackupHost
    private var busy: Set<String> = []
    /// By region, the losses of which every table is dealt with: no other can take such a key.
    private var settled: [String: [String: WallTime]] = [:]

    init(_ host: KeyHost, _ context: ServiceContext, _ processes: Processes, _ backups: BackupHost)
    {
        self.host = host
        self.context = context
        self.processes = processes
        self.backups = backups
    }

    /// Begins what is to be done in a region, unless that is under way.
    func look(at region: String) {
        let overdue = self.overdue(in: region)
        let isNews = overdue.contains { self.settled[region]?[$0.key] != $0.value }
        guard isNews || self.host[region].archivals.contains(where: { !$0.isDone }),
            self.busy.insert(region).inserted
        else { return }
        MainLoop.start {
            if isNews, await self.survey(region) { self.settled[region] = overdue }
            for archival in self.host[region].archivals where !archival.isDone {
                await self.carryOn(archival, in: region)
            }
            await self.host.tell()
            self.busy.remove(region)
        }
    }

    private func overdue(in region: String) -> [String: WallTime] {
        self.host[region].overdue(self.cluster.topology.tables.time, at: self.context.now)
    }

    /// Begins the archivals that are due, and forgets those of tables that are gone.
    ///
    /// - Returns: whether no table is left for later.
    private func survey(_ region: String) async -> Bool {
        guard let names = await self.tables(in: region) else { return false }
        self.host[region].archivals.removeAll { !names.contains($0.table) }
        var isWhole = true
        for name in names {
            guard let table = await self.processes.regionQuestions.describe(name, in: region)
            else {
                isWhole = false
                continue
            }
            guard let key = table["SSEDescription"]?["KMSMasterKeyArn"]?.string,
                self.overdue(in: region)[key] != nil, let id = table["TableId"]?.string,
                !self.host[region].archivals.contains(where: { $0.tableID == id })
            else { continue }
            // A replica leaves its group first.
            guard table["Replicas"] == nil,
                table["TableStatus"]?.string == TableReport.keyless
            else {
                isWhole = false
                continue
            }
            let archival = Archival(table: name, tableID: id, beganAt: self.context.now)
            let others = self.host[region].archivals.filter { $0.table != name }
            self.host[region].archivals = others + [archival]
            self.context.note(
                "\(name) in \(region) is archived: its KMS key \(key) is inaccessible"
            )
            await self.host.tell()
        }
        return isWhole
    }

    private func tables(in region: String) async -> [String]? {
        var (names, request): ([String], JSONValue) = ([], [:])
        let questions = self.processes.regionQuestions
        while let page = await questions.ask("ListTables", request, in: region),
            let more = page["TableNames"]?.array
        {
            names += more.compactMap(\.string)
            guard let last = page["LastEvaluatedTableName"] else { return names }
            request["ExclusiveStartTableName"] = last
        }
        return nil
    }

    /// Begins the backup of an archival, or sees whether it is made.
    private func carryOn(_ archival: Archival, in region: String) async {
        var next: Archival? = archival
        var request: JSONValue = ["TableName": .string(archival.table)]
        let answer = await self.processes.regionQuestions
            .ask("DescribeTable", request, in: region)
        guard let answer, answer["Table"] != nil || answer.isNotFound else { return }
        if answer["Table"]?["TableId"]?.string != archival.tableID {
            next = nil
        } else if let backup = archival.backup {
            let found = await self.ask("DescribeBackup", ["BackupArn": .string(backup)], region)
            let status = found?["BackupDescription"]?["BackupDetails"]?["BackupStatus"]
            next?.isDone = status == "AVAILABLE"
            if found?.isNotFound == true { next?.backup = nil }
        } else {
            request["BackupName"] = .string(archival.table.prefix(240) + "-archival")
            let made = await self.ask("CreateBackup", request, region)
            next?.backup = made?["BackupDetails"]?["BackupArn"]?.string
        }
        self.host[region].archivals = self.host[region].archivals.compactMap {
            $0 == archival ? next : $0
        }
    }

    private func ask(_ operation: String, _ input: JSONValue, _ region: String) async -> JSONValue?
    {
        var call = BackupCall(operation, input, in: region, at: self.context.now)
        call.isOfArchival = true
        return await self.backups.answer(call).json
    }
}

extension JSONValue {
    fileprivate var isNotFound: Bool { self.errorName?.hasSuffix("NotFoundException") == true }
}
