public import AWSProtocols
public import BackupService
import ClusterFiles
import ClusterProcesses
public import CommandKit
public import ControlAPI
import JSON
public import Primitives
import Topology

/// Answers DynamoDB's operations on backups, exports and imports, and does the chores of
/// ``Backups``: questions to nodes, jobs, folders.
@MainLoop public final class BackupHost: ServiceHost {
    /// What it has of the cluster beside its context.
    struct Surroundings {
        let directory: ClusterDirectory
        /// Its nodes run on other hosts.
        let isAttached: Bool
        let ask: ScalingHost.Ask
        let tables: () -> TableTopology
        /// The members of every order that say where nodes, gateway and keys are.
        let ports: () -> JSONValue
        /// The file that jobs are run by.
        let program: () throws(ClusterError) -> String
    }

    private static let shelfName = "backups"

    public let signingName = "dynamodb"
    private let context: ServiceContext
    private let cluster: Surroundings
    private let runner: JobRunner
    private let records: VaultRecords
    /// Nil once it has stopped.
    private var state: Backups?
    /// What KMS has, as its host says.
    public var keys = KeyBook()

    init(_ context: ServiceContext, _ cluster: Surroundings) {
        self.context = context
        self.cluster = cluster
        self.runner = JobRunner(folder: cluster.directory.jobs, on: context.loop)
        self.records = VaultRecords(
            vault: cluster.directory.vault,
            isSynced: context.shelf.isSynced
        )
        let advice = "Atoll rebuilds it from the vault, without the list of jobs"
        var state = Backups(
            self.settings,
            saved: context.shelf.load(Self.shelfName, advice: advice)
        )
        for warning in state.reconcile(with: self.records.scan()) { context.note(warning) }
        self.state = state
    }

    /// Ends every job and begins nothing more; the next start goes on from what is on the shelf.
    public func stop() async {
        self.state = nil
        await self.runner.killAll()
    }

    private var settings: BackupSettings {
        let tables = self.cluster.tables()
        var settings = BackupSettings(
            vault: self.cluster.directory.vault,
            regions: self.context.regions()
        )
        settings.delay = tables.controlPlaneDelay
        settings.bytesMax = tables.backupLimit
        settings.exportPeriod = tables.exportPeriod
        settings.keys = self.keys
        return settings
    }

    private var s3: JSONValue? {
        self.cluster.tables().s3Port.map { .string("http://127.0.0.1:\($0)") }
    }

    public func answer(_ request: ServiceCall) async -> ServiceReply {
        guard let input = try? JSONValue(parsing: request.body) else {
            let failure = ServiceFailure("SerializationException", "The request cannot be read.")
            return ServiceReply(failure, .json10)
        }
        if self.cluster.isAttached,
            let reason = AttachedLimits.refusal(ofOperation: request.operation, input)
        {
            return ServiceReply(ServiceFailure("ValidationException", reason), .json10)
        }
        let call = BackupCall(request.operation, input, in: request.region, at: self.context.now)
        return await self.answer(call)
    }

    public func answer(_ call: BackupCall) async -> ServiceReply {
        var call = call
        self.hearProgress()
        while let step = self.change({ $0.step(&call, at: $1) }) {
            switch step {
            case .reply(let status, let body): return ServiceReply(body, .json10, status: status)
            case .ask(let question): call.hear(await self.ask(question), to: question)
            case .wait: await self.context.loop.sleep(milliseconds: 10)
            }
        }
        let message = "The cluster is stopping."
        return ServiceReply(ServiceFailure("InternalServerError", message, status: 500), .json10)
    }

    public func tick(now: WallTime) {
        self.hearProgress()
        self.change { _, _ in }
    }

    private func hearProgress() {
        for (ticket, progress) in self.runner.progress {
            self.state?.hear(progress: progress, of: ticket)
        }
    }

    public func report(_ request: BackupList.Request) throws(APIError) -> BackupList {
        self.hearProgress()
        let (table, region) = (request.table, request.region)
        guard let report = self.state?.report(table: table, region: region, at: self.context.now)
        else { throw APIError(409, "the cluster is stopping") }
        let buckets = JSONValue.string(self.cluster.directory.buckets)
        do throws(JSONMismatch) {
            return try report.adding(["buckets": buckets, "s3": self.s3 ?? .null]).decoded()
        } catch {
            throw APIError(500, "the response does not fit its type: \(error)")
        }
    }

    private func ask(_ question: NodeQuestion) async -> JSONValue? {
        await self.cluster.ask(question.operation, question.body, question.region)
    }

    /// Works on the state, saves it, and begins what follows; nil once it has stopped.
    @discardableResult
    private func change<Output>(_ body: (inout Backups, WallTime) -> Output) -> Output? {
        guard var state = self.state.take() else { return nil }
        let now = self.context.now
        state.settings = self.settings
        let output = body(&state, now)
        let chores = state.advance(to: now)
        for chore in chores {
            do throws(FileError) {
                switch chore {
                case .remove(let folder): try Files.remove(folder)
                case .record(let record, let folder): try self.records.write(record, in: folder)
                default: continue
                }
            } catch {
                self.context.note("warning: \(error)")
            }
        }
        if let saved = state.takeUnsaved() { self.context.shelf.save(saved, as: Self.shelfName) }
        self.state = state
        for chore in chores { self.begin(chore) }
        return output
    }

    private func begin(_ chore: Chore) {
        func finish(_ ticket: Ticket, _ outcome: JSONValue?) {
            self.change { $0.finish(ticket, with: outcome, at: $1) }
        }
        switch chore {
        case .remove, .record: return
        case .note(let text): self.context.note(text)
        case .stop(let ticket): self.runner.stop(ticket)
        case .ask(let ticket, let question):
            MainLoop.start { finish(ticket, await self.ask(question)) }
        case .run(let ticket, let members):
            var order = members.adding(self.cluster.ports())
            order["buckets"] = .string(self.cluster.directory.buckets)
            order["s3"] = self.s3
            order["isSynced"] = .bool(self.records.isSynced)
            do throws(ClusterError) {
                try self.runner.run(order, for: ticket, by: try self.cluster.program()) {
                    finish(ticket, $0)
                }
            } catch {
                let line = JobRunner.failure("its job cannot be started: \(error.message)")
                MainLoop.start { finish(ticket, line) }
            }
        }
    }
}
