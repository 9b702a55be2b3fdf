import Primitives

/// What DynamoDB's bill charges for, named as in a price file.
public enum Charge: String, CaseIterable, Sendable {
    case reads = "millionReads"
    case writes = "millionWrites"
    /// All writes of a global table, in every region; those of its indexes are plain ones.
    case replicatedWrites = "millionReplicatedWrites"
    case readCapacity = "readUnitHour"
    case writeCapacity = "writeUnitHour"
    case replicatedWriteCapacity = "replicatedWriteUnitHour"
    case storage = "gigabyteMonth"
    case streamReads = "millionGetRecords"
    /// Of the type that ``CacheBill/nodeType`` names.
    case cacheNode = "daxNodeHour"

    /// Whether its price is that of a table class.
    var goesByClass: Bool { self != .streamReads && self != .cacheNode }

    /// What it costs as much as, since November 2024, unless a price file says otherwise.
    fileprivate var plain: Charge {
        self == .replicatedWrites
            ? .writes : self == .replicatedWriteCapacity ? .writeCapacity : self
    }
}

/// In the words of the service's API.
public enum StorageClass: String, CaseIterable, Sendable {
    case standard = "STANDARD"
    case infrequentAccess = "STANDARD_INFREQUENT_ACCESS"

    public var text: String { self == .standard ? "Standard" : "Standard-IA" }
}

/// Prices in US dollars, and where they are from.
public struct PriceList: Sendable {
    public struct Origin: Equatable, Sendable {
        public var date: String
        public var source: String
    }

    struct Item: Hashable {
        let region: String
        let charge: Charge
        let tableClass: StorageClass?

        init(_ charge: Charge, _ tableClass: StorageClass, in region: String) {
            self.region = region
            self.charge = charge
            self.tableClass = charge.goesByClass ? tableClass : nil
        }
    }

    /// The one that counts first, then those that fill its gaps.
    public internal(set) var origins: [Origin]
    var prices: [Item: Amount] = [:]

    /// The prices that Atoll brings.
    public static let builtIn: PriceList = {
        guard let list = try? PriceList(file: EmbeddedFiles.bytes(of: "prices.json")) else {
            preconditionFailure("Data/prices.json is a price file")
        }
        return list
    }()

    /// These prices, and where there are none the others.
    public func over(_ others: PriceList) -> PriceList {
        var list = self
        list.origins += others.origins
        list.prices.merge(others.prices) { own, _ in own }
        return list
    }

    /// What so much of something costs; nothing of it costs nothing, whatever the price is.
    public func cost(
        of quantity: Double,
        _ charge: Charge,
        _ tableClass: StorageClass = .standard,
        in region: String
    ) -> Amount {
        guard quantity > 0 else { return .zero }
        let price =
            self.prices[Item(charge, tableClass, in: region)]
            ?? self.prices[Item(charge.plain, tableClass, in: region)]
        guard var amount = price else { return Amount(dollars: 0, unpriced: [region]) }
        amount.dollars *= quantity
        return amount
    }
}
