import CommandKit
import HTTPClient
public import JSON

/// Disks that a fault erases, and what that would lose.
public struct DiskWipe: Sendable {
    let nodes: [Int]
    /// Erases them whatever is lost.
    private let isForced: Bool

    /// Nil when the fault keeps the disks.
    init?(_ nodes: [Int], _ arguments: FaultArguments) throws(FaultError) {
        self.nodes = nodes
        self.isForced = arguments.flag("force")
        guard !arguments.flag("wipe") else { return }
        guard !self.isForced else {
            throw FaultError(
                "--force allows data loss and applies only with --wipe",
                hint: "Omit --force, or also erase the disk: --wipe --force"
            )
        }
        return nil
    }

    /// Rejects a wipe that would lose data without `--force`, and reads the nodes' incarnations.
    @MainLoop func prepare(in fleet: Supervisor) async throws(FaultError) -> FaultPreparation {
        var preparation = FaultPreparation()
        let listening = self.nodes.filter { fleet.nodes[$0].isListening }
        for (node, status) in zip(listening, await fleet.liveness(of: listening)) {
            preparation.incarnations[node] = status.okJSON?["incarnation"]?.int
        }
        preparation.losses = Self.measurements(try await self.losses(in: fleet))
        return preparation
    }

    @MainLoop private func losses(in fleet: Supervisor) async throws(FaultError) -> DiskLosses {
        let losses = await fleet.copies.losses(without: self.nodes)
        guard losses.isEmpty || self.isForced else {
            let names = NameList.text(self.nodes.map { fleet.nodes[$0].name }, max: 8)
            let alone =
                self.nodes.count > 1
                ? "Wipe one disk at a time" : "No other node can rebuild this data, so omit --wipe"
            let advice =
                losses.mayPass ? "Wait until atoll status shows all replicas in sync" : alone
            throw FaultError(
                "wiping the disk\(self.nodes.count == 1 ? "" : "s") of \(names) would lose "
                    + "\(losses.countText): no majority of in-sync replicas would be left\n"
                    + losses.table.dropLast(),
                hint: advice + "; or accept permanent loss of the listed data: --force"
            )
        }
        return losses
    }

    /// Erases the disks of nodes that do not run.
    @MainLoop func erase(in fleet: Supervisor) async throws(FaultError) {
        try await fleet.hosts?.erase(self.nodes)
        do throws(FileError) {
            for node in self.nodes where fleet.hosts == nil {
                fleet.nodes[node].erased()
                try fleet.directory.discard(fleet.directory.dataDirectory(fleet.nodes[node].name))
            }
        } catch {
            throw FaultError(error.description)
        }
        MainLoop.start { await fleet.watchRefills(of: self.nodes) }
    }

    private static let allowance = "as --force allows"

    /// Whether a fault's report tells of something that force has lost.
    public static func hasLost(_ fault: JSONValue) -> Bool {
        fault.list("measurements").contains { $0["expected"]?.string == self.allowance }
    }

    /// What force has lost, for the fault's report; nothing when it lost nothing.
    private static func measurements(_ losses: DiskLosses) -> [Measurement] {
        guard !losses.isEmpty else { return [] }
        return [
            Measurement(
                losses.countText,
                before: "a majority",
                // `atoll status` names them all.
                after: "no majority of in-sync replicas: \(losses.names(max: 1))",
                expected: self.allowance,
                isAsExpected: true
            )
        ]
    }
}
