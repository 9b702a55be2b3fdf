import DataModel
import DynamoAPI
import JSON
import Primitives

/// The items and searches of the vector workload, with a brute-force model of their results.
///
/// Everything in an item follows from the number of its write. The model computes with integers
/// and shares no code with the index.
enum VectorSearchOracle {
    static let table = "vectors"
    private static let dimensions = 3
    private static let schema = KeySchema(partitionKey: Self.numericKeyAttribute("k"))

    /// The table's indexes, of which `dot` is added under load.
    enum Index: String, CaseIterable {
        /// `COSINE`, with the `HASH` attribute `h` and the inline filter `f`.
        case cosine
        /// `EUCLIDEAN`, with the inline filter `f`.
        case euclidean
        /// `DOT_PRODUCT`, with no search schema.
        case dot
    }

    /// One version of an item.
    struct ItemVersion: Equatable {
        var key: Int
        var vector: [Int]?
        var hash: Int?
        var filter: Int?

        init(write: Int) {
            var random = SplitMix64(seed: UInt64(write))
            self.key = random.nextInt(below: 40)
            self.vector =
                random.randomBool(7, outOf: 8)
                ? VectorSearchOracle.randomVector(using: &random) : nil
            self.hash = random.randomBool(7, outOf: 8) ? random.nextInt(below: 3) : nil
            self.filter = random.randomBool(7, outOf: 8) ? random.nextInt(below: 2) : nil
        }
    }

    struct Search {
        var index: Index
        var vector: [Int]
        var topK: Int
        var hash: Int?
        var filter: Int?

        init(_ index: Index, _ random: inout SplitMix64) {
            self.index = index
            self.vector = VectorSearchOracle.randomVector(using: &random)
            self.topK = random.pick(from: [1, 3, 10, 100])
            self.hash = index == .cosine ? random.nextInt(below: 3) : nil
            let hasFilter = index != .dot && random.randomBool(1, outOf: 2)
            self.filter = hasFilter ? random.nextInt(below: 2) : nil
        }
    }

    private static func randomVector(using random: inout SplitMix64) -> [Int] {
        (0..<self.dimensions).map { _ in random.nextInt(below: 9) - 4 }
    }

    private static func numericKeyAttribute(_ name: String) -> KeyAttribute {
        KeyAttribute(name: Array(name.utf8), type: .number)
    }

    // MARK: Requests

    static var createTableRequest: DynamoAPI.Operation {
        var request = CreateTableRequest(table: self.table, schema: self.schema)
        request.globals = [self.makeIndexRecord(.cosine), self.makeIndexRecord(.euclidean)]
        return .table(.create(request))
    }

    static var addIndexRequest: DynamoAPI.Operation {
        var request = UpdateTableRequest(table: self.table)
        request.indexUpdates = [.create(self.makeIndexRecord(.dot))]
        return .table(.update(request))
    }

    private static func makeIndexRecord(_ index: Index) -> IndexRecord {
        let hash = VectorIndex.SearchSchemaElement(self.numericKeyAttribute("h"), isHash: true)
        let filter = VectorIndex.SearchSchemaElement(self.numericKeyAttribute("f"), isHash: false)
        let (distance, elements): (VectorDistance, [VectorIndex.SearchSchemaElement]) =
            switch index {
            case .cosine: (.cosine, [hash, filter])
            case .euclidean: (.euclidean, [filter])
            case .dot: (.dotProduct, [])
            }
        let vector = VectorIndex(
            attribute: Array("v".utf8),
            dimensions: self.dimensions,
            distance: distance,
            schema: elements
        )
        let projection = index == .cosine ? IndexProjection.all : .include([Array("n".utf8)])
        return IndexRecord(
            definition: IndexDefinition(name: index.rawValue, vector, projection, of: self.schema)
        )
    }

    /// Returns the put of a write's item, or the deletion of that item.
    static func makeWriteRequest(write: Int, isDelete: Bool) -> DynamoAPI.Operation {
        let version = ItemVersion(write: write)
        var item = Item().settingAttribute(Array("k".utf8), to: self.makeNumberValue(version.key))
        if isDelete { return .write(ItemWrite(table: self.table, action: .delete(key: item))) }
        for case (let name, let value?) in [
            ("n", write), ("h", version.hash), ("f", version.filter),
        ] {
            item.setAttribute(Array(name.utf8), to: self.makeNumberValue(value))
        }
        if let vector = version.vector {
            item.setAttribute(Array("v".utf8), to: .list(vector.map(self.makeNumberValue)))
        }
        return .write(ItemWrite(table: self.table, action: .put(item)))
    }

    static func makeSearchRequest(_ search: Search) -> DynamoAPI.Operation {
        var request = SearchVectorsRequest(
            table: self.table,
            index: search.index.rawValue,
            vector: search.vector.map { Float($0) },
            topK: search.topK
        )
        var terms: [String] = []
        for case (let name, let value?) in [("h", search.hash), ("f", search.filter)] {
            terms.append("\(name) = :\(name)")
            let binding = ValueBinding(
                placeholder: Array(":\(name)".utf8),
                value: self.makeNumberValue(value)
            )
            request.bindings.values = (request.bindings.values ?? []) + [binding]
        }
        if !terms.isEmpty { request.condition = Array(terms.joined(separator: " AND ").utf8) }
        return .searchVectors(request)
    }

    private static func makeNumberValue(_ value: Int) -> AttributeValue {
        .number(DecimalNumber(value))
    }

    // MARK: Results

    /// Returns the score of a version, negated where higher is closer; nil if it must not be found.
    private static func distance(of version: ItemVersion, for search: Search) -> Double? {
        guard let vector = version.vector, search.hash == nil || search.hash == version.hash,
            search.filter == nil || search.filter == version.filter
        else { return nil }
        func dotProduct(_ one: [Int], _ other: [Int]) -> Double {
            Double(zip(one, other).map(*).reduce(0, +))
        }
        let (own, other) = (dotProduct(vector, vector), dotProduct(search.vector, search.vector))
        let product = dotProduct(vector, search.vector)
        switch search.index {
        case .cosine: return own * other == 0 ? 1 : 1 - product / (own * other).squareRoot()
        case .euclidean: return (own + other - 2 * product).squareRoot()
        case .dot: return -product
        }
    }

    /// Describes what is wrong with the body of a response; nil if nothing is.
    ///
    /// Any result must be a correctly scored and ranked version of an item. With the writes that
    /// are `stored` in the table, the results must also be the closest of exactly those.
    static func checkResults(in body: [UInt8], of search: Search, stored: [Int]?) -> String? {
        guard let results = (try? JSONValue(parsing: body))?["SearchResults"]?.array,
            results.count <= search.topK
        else { return "the response is malformed or exceeds TopK" }
        var (keys, distances) = (Set<Int>(), [Double]())
        for result in results {
            guard let write = result["Item"]?["n"]?["N"]?.string.flatMap({ Int($0) }),
                let score = result["Score"]?.numberText.flatMap({ Double($0) })
            else { return "a result lacks its score or a projected attribute" }
            let version = ItemVersion(write: write)
            guard let distance = self.distance(of: version, for: search) else {
                return "write \(write) does not match the search"
            }
            let reported = search.index == .dot ? -score : score
            if abs(reported - distance) > 1e-5 { return "write \(write) has the score \(score)" }
            if let last = distances.last, last > reported { return "write \(write) is misordered" }
            if !keys.insert(version.key).inserted { return "item \(version.key) appears twice" }
            if stored?.contains(write) == false { return "write \(write) is not in the table" }
            distances.append(reported)
        }
        guard let stored else { return nil }
        let closest = stored.compactMap { self.distance(of: ItemVersion(write: $0), for: search) }
            .sorted()
            .prefix(search.topK)
        let isEqual = closest.elementsEqual(distances) { abs($0 - $1) <= 1e-5 }
        return isEqual ? nil : "the results omit one of the closest items"
    }
}
