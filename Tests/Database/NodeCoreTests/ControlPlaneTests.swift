import Catalog
import DynamoAPI
import Placement
import Primitives
import Testing

/// What a region's catalog answers to operations on tables, without a node.
@Suite("The control plane decides") struct ControlPlaneTests {
    private static let layout = ClusterLayout(regions: ["there", "here"], members: [])

    /// The catalog of region 1 with one table of it and region 0.
    private static func plane(
        _ status: ReplicaStatus,
        _ adjust: (inout TableRecord) -> Void = { _ in }
    ) -> ControlPlane {
        var catalog = CatalogSamples.catalog()
        var record = CatalogSamples.record("music", Requests.plain, .active)
        record.global = CatalogSamples.global
        record.global?.setStatus(of: RegionID(1), to: status)
        adjust(&record)
        _ = catalog.apply(.createTable(record), at: 1)
        return ControlPlane(
            catalog,
            CatalogReconciler(
                region: RegionID(1),
                formerRegions: [],
                delay: 0,
                streamRetention: .seconds(86_400)
            ),
            Self.layout,
            partitionsPerTable: 4,
            wall: WallTime(nanoseconds: 9),
            hasKinesis: true
        )
    }

    private func rejection(_ plane: ControlPlane, _ operation: TableOperation) -> String? {
        do throws(ServiceError) {
            _ = try plane.planOperation(operation)
            return nil
        } catch {
            return error.message
        }
    }

    @Test("a proposed change carries the table version on which it is based") func versions() throws
    {
        let plane = Self.plane(.active)
        let decision = try plane.planOperation(.delete("music"))
        guard case .propose(.changeTable(let next), table: "music", response: nil) = decision else {
            return #expect(Bool(false), "\(decision)")
        }
        #expect(next.version == 1)
        #expect(next.global?.status(of: RegionID(1)) == .deleting)
    }

    @Test("a leaving replica rejects table operations as DELETING") func leaving() {
        let plane = Self.plane(.deleting)
        #expect(rejection(plane, .delete("music"))?.contains("being deleted") == true)
        let query = TableOptionOperation.describeTimeToLive(table: "music")
        #expect(rejection(plane, .option(query))?.contains("DELETING") == true)
    }

    @Test("a replica in backfill rejects table operations as CREATING") func joining() {
        let plane = Self.plane(.creating)
        #expect(rejection(plane, .delete("music"))?.contains("being created") == true)
        let query = TableOptionOperation.describeTimeToLive(table: "music")
        #expect(rejection(plane, .option(query))?.contains("CREATING") == true)
    }

    @Test("a replica that its region protects is not deleted from another") func protectedReplica()
    {
        var removal = UpdateTableRequest(table: "music")
        removal.replicas = [.delete(region: "there")]
        #expect(rejection(Self.plane(.active), .update(removal)) == nil)
        let plane = Self.plane(.active) { record in
            var there = record
            there.settings.isDeletionProtected = true
            let time = WallTime(nanoseconds: 9)
            there = there.timestampingChangedSettings(from: record, by: RegionID(0), at: time)
            record = record.merged(with: there.shared)
        }
        #expect(rejection(plane, .update(removal))?.contains("protected") == true)
    }

    @Test("DeleteTable is rejected for a protected table") func protection() {
        let plane = Self.plane(.active) { $0.settings.isDeletionProtected = true }
        #expect(rejection(plane, .delete("music"))?.contains("protected") == true)
    }

    @Test(
        "the last replica also reports CREATING or DELETING and rejects updates",
        arguments: [ReplicaStatus.creating, .deleting]
    )
    func lastReplica(status: ReplicaStatus) throws {
        let plane = Self.plane(status) { $0.global?.removeRegion(RegionID(0)) }
        guard case .describe(let table) = try plane.planOperation(.describe("music")) else {
            throw TestFailure()
        }
        #expect(
            plane.description(of: table).status == (status == .creating ? .creating : .deleting)
        )
        var update = UpdateTableRequest(table: "music")
        update.replicas = [.create(region: "there")]
        #expect(rejection(plane, .update(update))?.contains("in use") == true)
    }

    @Test("a table keeps only its most recent disabled Kinesis destinations")
    func destinations() throws {
        let plane = Self.plane(.active) { record in
            record.options.kinesis = (0..<30 as Range<Int>).map {
                var former = KinesisDestination(
                    "\($0)",
                    .millisecond,
                    number: UInt64($0),
                    enabledAt: record.createdAt
                )
                former.status = .disabled
                return former
            }
        }
        let change = TableOptionOperation.changeKinesis(.enable(nil), table: "music", stream: "30")
        guard case .propose(.changeTable(let next), _, _) = try plane.planOperation(.option(change))
        else {
            throw TestFailure()
        }
        #expect(next.options.kinesis.map(\.stream) == (11...30).map { "\($0)" })
    }
}
