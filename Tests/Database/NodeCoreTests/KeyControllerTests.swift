import Catalog
import DynamoAPI
import Placement
import Primitives
import Testing

/// A table of two regions, each with a key of its own, as the region "here" sees it.
@Suite("What a lost key means for a table") struct KeyControllerTests {
    private static let own = KMSKeyARN.makeARN("own", in: "here")
    private static let other = KMSKeyARN.makeARN("other", in: "there")

    /// So many seconds after a key was disabled; `status` is that of the other replica.
    private static func controller(
        lost key: String,
        after seconds: UInt64,
        _ status: ReplicaStatus = .active
    ) -> TableKMSKeyService {
        var record = CatalogSamples.record("music", Requests.plain, .active)
        var global = GlobalTableState(
            GlobalTableID(
                region: RegionID(1),
                table: TableID(1),
                createdAt: WallTime(nanoseconds: 0)
            )
        )
        global.addRegion(RegionID(0), backfillSource: RegionID(1), at: WallTime(nanoseconds: 1))
        for place in global.replicas.indices where global.replicas[place].region == RegionID(0) {
            global.replicas[place].status = status
        }
        record.global = global
        record.options.encryption = Encryption(isEnabled: true, key: "\(Self.own) \(Self.other)")
        var catalog = CatalogSamples.catalog()
        _ = catalog.apply(.createTable(record), at: 1)
        var book = KMSKeyStates()
        book.keys = [Self.own, Self.other]
        book.losses[key] = KMSKeyOutage(.disabled, since: WallTime(nanoseconds: 0))
        let layout = ClusterLayout(regions: ["there", "here"], members: [])
        let now = WallTime(nanoseconds: seconds * 1_000_000_000)
        return TableKMSKeyService(book, catalog, layout, .real, now: now)
    }

    private static func rejection(_ controller: TableKMSKeyService, ofChangeTo key: String?)
        -> String?
    {
        var request = UpdateTableRequest(table: "music")
        request.encryption = Encryption(isEnabled: true, key: key)
        do throws(ServiceError) {
            _ = try controller.resolvingKeys(in: .update(request))
            return nil
        } catch {
            return error.message
        }
    }

    @Test("items are refused after five minutes, and only in the key's region") func items() {
        let read = Requests.get("music", Requests.key("a"))
        #expect(Self.controller(lost: Self.own, after: 299).keyAccessError(of: read) == nil)
        #expect(Self.controller(lost: Self.own, after: 300).keyAccessError(of: read) != nil)
        #expect(Self.controller(lost: Self.other, after: 300).keyAccessError(of: read) == nil)
    }

    @Test("a replica is cut off after half an hour") func notice() {
        #expect(Self.controller(lost: Self.other, after: 1_799).replicasWithoutKeys.isEmpty)
        let regions = Self.controller(lost: Self.other, after: 1_800).replicasWithoutKeys.map {
            $0.region
        }
        #expect(regions == [RegionID(0)])
    }

    @Test(
        "a joining or leaving replica is not cut off for a lost key",
        arguments: [ReplicaStatus.creating, .deleting]
    )
    func passing(status: ReplicaStatus) {
        #expect(Self.controller(lost: Self.other, after: 1_800, status).replicasWithoutKeys.isEmpty)
    }

    @Test("a change of key needs the keys of all replicas") func change() {
        let rejection = Self.rejection(Self.controller(lost: Self.other, after: 0), ofChangeTo: nil)
        #expect(rejection?.hasPrefix("KMS key disabled error for region there") == true)
    }

    @Test("a key that is unknown is taken, unless its name is too long") func unknown() {
        let (controller, name) = (
            Self.controller(lost: "unused", after: 0), String(repeating: "k", count: 2_048)
        )
        #expect(Self.rejection(controller, ofChangeTo: name) == nil)
        #expect(Self.rejection(controller, ofChangeTo: name + "k") != nil)
    }
}
