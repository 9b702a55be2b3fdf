import CommandKit
import ControlAPI
import ImportSources
import JSON

/// `atoll table export`: ExportTableToPointInTime, and all that has to be done before and after it.
struct ExportCommand {
    private enum Destination {
        case bucket(String, prefix: String)
        case folder(String)
        case file(ExportFile)
    }

    private let context: DataCommandContext
    private let path: String
    private let format: ExportFile.Format
    private let stopwatch = Stopwatch()

    private var command: ParsedCommand { self.context.command }
    private var reporter: CommandReporter { self.context.reporter }

    init(_ context: DataCommandContext) throws(ClusterError) {
        self.context = context
        let endings = (context.command.positional(at: 1) ?? "").split(separator: ".").suffix(2)
        let word =
            context.command.optionValue("--format")
            ?? ["csv", "ion"].first { endings.contains($0[...]) }
        guard let format = ExportFile.Format(rawValue: word ?? "dynamodb-json") else {
            let known = ExportFile.Format.allCases.map(\.rawValue).joined(separator: ", ")
            throw ClusterError("there is no format \(word ?? "")", hint: "Formats are \(known).")
        }
        guard format == .csv || !context.command.hasOption("--escape-formulas") else {
            throw ClusterError("--escape-formulas applies only to CSV", hint: "Add --format csv")
        }
        self.format = format
        let ending = format == .csv || format == .ion ? format.rawValue : "jsonl"
        self.path =
            context.command.positional(at: 1) ?? "\(context.command.positionals[0]).\(ending)"
        context.reporter.usesStandardError = self.path == "-"
    }

    func run() throws(ClusterError) {
        var request = try self.makeExportRequest()
        let table = try self.findSourceTable()
        request["TableArn"] = table.json["TableArn"]
        let destination = try self.openDestination()
        let hasPITR = try PITRWindow.fetchAll(table: table.name, context: self.context).contains {
            $0.region == table.region
        }
        var json: JSONValue = ["table": .string(table.name), "region": .string(table.region)]
        var staging: BucketStagingArea?
        defer { staging?.removeAllObjects() }
        if case .bucket(let name, let prefix) = destination {
            let location = try BucketStagingArea.ensureExists(bucket: name, context: self.context)
            request["S3Bucket"] = .string(name)
            request["S3Prefix"] = prefix.isEmpty ? nil : .string(prefix)
            json["bucket"] = .string(location)
        } else {
            staging = try BucketStagingArea(self.context)
            request["S3Bucket"] = .string(BucketStagingArea.bucket)
            request["S3Prefix"] = staging.map { .string($0.folder) }
        }
        let job = try self.runExportJob(
            for: table,
            request: request,
            hasPITR: hasPITR,
            isStaged: staging != nil
        )
        let manifest = job.result?.stringMember("ExportManifest") ?? ""
        let key = ImportMapping(described: table.json).key.map(\.text)
        var (location, bytes) = (self.path, job.result?["bytes"]?.int ?? 0)
        var warnings = job.warnings
        switch destination {
        case .bucket:
            location = json.stringMember("bucket") + "/" + Files.parentDirectory(of: manifest)
        case .folder(let folder):
            try staging?.downloadAll(to: folder)
            location =
                folder + Files.parentDirectory(of: manifest).dropFirst(staging?.folder.count ?? 0)
        case .file(let file):
            guard let data = try staging?.concatenateDataFiles() else {
                preconditionFailure("a file is staged")
            }
            try file.writeItems(from: data, format: self.format, key: key) {
                self.reporter.showProgress(
                    "writing \(self.path): \(DisplayFormat.bytes(UInt64(file.bytes)))"
                )
            }
            bytes = file.bytes
            if let warning = file.warning { warnings.append(warning) }
        }
        for text in warnings { self.reporter.printText(self.reporter.style.yellow(text)) }
        if !warnings.isEmpty { json["warnings"] = .array(warnings.map { .string($0) }) }
        self.printSummary(json, job: job, location: location, bytes: bytes, key: key)
    }

    private func makeExportRequest() throws(ClusterError) -> JSONValue {
        var request: JSONValue = ["ExportFormat": self.format == .ion ? "ION" : "DYNAMODB_JSON"]
        let end = try self.context.parsePastTime(option: "--at").map {
            JSONValue.number(RestoreTimeFormat.formatEpochSeconds($0))
        }
        guard let start = try self.context.parsePastTime(option: "--since") else {
            request["ExportTime"] = end
            return request
        }
        guard self.format.isNative else {
            throw ClusterError(
                "an incremental export cannot be written as \(self.format.rawValue)",
                hint: "With --since the formats are dynamodb-json and ion."
            )
        }
        var period: JSONValue = [
            "ExportFromTime": .number(RestoreTimeFormat.formatEpochSeconds(start)),
            "ExportViewType": "NEW_AND_OLD_IMAGES",
        ]
        period["ExportToTime"] = end
        request["ExportType"] = "INCREMENTAL_EXPORT"
        request["IncrementalExportSpecification"] = period
        return request
    }

    /// Returns the table, from a region whose PITR window covers any requested past time.
    private func findSourceTable() throws(ClusterError) -> DataCommandContext.Table {
        let name = self.command.positionals[0]
        guard
            let time = try self.context.parsePastTime(
                option: self.command.hasOption("--since") ? "--since" : "--at"
            )
        else {
            return try self.context.findTable(name)
        }
        let region = try RestorePoint.chooseRegion(for: name, preferring: [], context: self.context)
        { _ in time }
        return try self.context.findTable(name, among: [region])
    }

    private func openDestination() throws(ClusterError) -> Destination {
        let isBucket = self.path.hasPrefix("s3://")
        guard isBucket || self.path.last == "/" || Files.isDirectory(self.path) else {
            let (force, escape) = (
                self.command.hasOption("--force"), self.command.hasOption("--escape-formulas")
            )
            return .file(try ExportFile(self.path, mayReplace: force, escapesFormulas: escape))
        }
        guard self.format.isNative else {
            throw ClusterError(
                "exports to a folder or bucket use DynamoDB's layout, which does not support "
                    + "\(self.format)",
                hint: "Export to a file, or use dynamodb-json or ion."
            )
        }
        guard isBucket else {
            return .folder(self.path.last == "/" ? .init(self.path.dropLast()) : self.path)
        }
        let parts = self.path.dropFirst(5).split(separator: "/")
        return .bucket(String(parts.first ?? ""), prefix: parts.dropFirst().joined(separator: "/"))
    }

    /// Runs the export, temporarily enabling PITR if needed, because DynamoDB requires it.
    private func runExportJob(
        for table: DataCommandContext.Table,
        request: JSONValue,
        hasPITR: Bool,
        isStaged: Bool
    ) throws(ClusterError) -> BackupList.Job {
        defer { if !hasPITR { self.disableTemporaryPITR(of: table) } }
        if !hasPITR {
            self.reporter.printText(
                "an export requires PITR; enabling it for \(table.name) until the export ends"
            )
            try PITRWindow.setPITREnabled(
                true,
                table: table.name,
                in: table.region,
                context: self.context
            )
        }
        _ = try PITRWindow.waitForBaseSnapshot(
            of: table.name,
            in: table.region,
            context: self.context
        )
        try InterruptSignal.throwIfReceived()
        let response = try self.context.callOperation(
            "ExportTableToPointInTime",
            request,
            in: table.region,
            hints: [
                "InvalidExportTimeException":
                    "See \(self.context.formatAtollCommand("backups")). "
                    + "export-period in the topology is "
                    + "the shortest period that --since accepts."
            ]
        )
        let arn = response["ExportDescription"]?.stringMember("ExportArn") ?? ""
        do {
            return try self.context.awaitJobSuccess(arn, activity: "exporting \(table.name)")
        } catch {
            guard InterruptSignal.wasReceived, isStaged else { throw error }
            throw ClusterError("interrupted", hint: "Nothing was written to \(self.path).")
        }
    }

    /// Disables the PITR that the export enabled, unless another client has enabled it too.
    private func disableTemporaryPITR(of table: DataCommandContext.Table) {
        let (name, region) = (table.name, table.region)
        let line = self.context.formatAtollCommand("backup", "off", name, "--region", region)
        do throws(ClusterError) {
            let window = try self.context.fetchBackupList(table: name, region: region).windows.first
            guard window?.enableCount ?? 0 <= 1 else {
                return self.reporter.printText(
                    "PITR stays on, because it was enabled again meanwhile; to disable it: " + line
                )
            }
            try PITRWindow.setPITREnabled(false, table: name, in: region, context: self.context)
        } catch {
            self.reporter.printError(ClusterError("PITR may still be enabled", hint: line))
        }
    }

    private func printSummary(
        _ json: JSONValue,
        job: BackupList.Job,
        location: String,
        bytes: Int,
        key: [String]
    ) {
        let items = job.counts.items ?? 0
        let noun = self.command.hasOption("--since") ? "changed item" : "item"
        self.reporter.printText(
            "\(self.reporter.style.bold(location == "-" ? "exported" : location)): "
                + "\(DisplayFormat.pluralize(items, noun)) of \(json.stringMember("table")) "
                + "in \(json.stringMember("region")) as of "
                + "\(BackupsView.formatTime(job.momentNs)), \(DisplayFormat.bytes(UInt64(bytes))), "
                + self.stopwatch.formatElapsed(itemCount: items)
        )
        let isFullExport = self.format == .dynamoDBJSON && !self.command.hasOption("--since")
        if isFullExport, Files.exists(location) {
            let (keys, name) = (key.joined(separator: ","), json.stringMember("table") + "-copy")
            self.reporter.printText(
                "  to import it: "
                    + self.context.formatAtollCommand(
                        "table",
                        "import",
                        location,
                        "--key",
                        keys,
                        "--name",
                        name
                    )
            )
        }
        self.reporter.printResult(
            json.addingMembers([
                "path": .string(location), "format": .string(self.format.rawValue),
                "exportArn": .string(job.arn), "momentNs": JSONValue(encoding: job.momentNs),
                "items": .integer(items), "bytes": .integer(bytes),
                "elapsedMs": self.stopwatch.milliseconds,
            ])
        )
    }
}
