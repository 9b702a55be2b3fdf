public import JSON

/// What a cluster's tables were used for within some time: all that a bill is made of, but prices.
public struct Observation: Equatable, Sendable {
    public struct Use: Equatable, Sendable {
        public var resource: Resource
        /// In the units that requests really took.
        public var traffic: Traffic
        /// Units a second.
        public var peak: Throughput

        public init(_ resource: Resource, _ traffic: Traffic, peak: Throughput) {
            self.resource = resource
            self.traffic = traffic
            self.peak = peak
        }
    }

    /// A cluster of DAX, as it was in the end.
    public struct Cache: Equatable, Sendable {
        public var region: String
        public var nodes: Int

        public init(region: String, nodes: Int) {
            self.region = region
            self.nodes = nodes
        }
    }

    public var seconds: Double
    /// Peaks are averages over so long.
    public var peakSeconds: Double
    /// For how many requests each one stands, in a cluster that is a model.
    public var standsFor = 1.0
    public var uses: [Use]
    public var caches: [Cache] = []
    /// What is missing in it, for people.
    public var gaps: [String] = []

    /// No time was observed, so no rate is known.
    public var isBlank: Bool { self.seconds == 0 }

    public init(seconds: Double, peakSeconds: Double, _ uses: [Use]) {
        self.seconds = seconds
        self.peakSeconds = peakSeconds
        self.uses = uses
    }
}

/// As the supervisor tells it, and a run keeps it.
extension Observation {
    public var json: JSONValue {
        [
            "seconds": .figure(self.seconds), "peakSeconds": .figure(self.peakSeconds),
            "standsFor": .figure(self.standsFor), "gaps": .array(self.gaps.map { .string($0) }),
            "resources": .array(self.uses.map(\.json)),
            "caches": .array(
                self.caches.map { ["region": .string($0.region), "nodes": .integer($0.nodes)] }
            ),
        ]
    }

    /// Nil for what is no observation.
    public init?(_ json: JSONValue) {
        guard let seconds = json["seconds"]?.figure, let peakSeconds = json["peakSeconds"]?.figure,
            let standsFor = json["standsFor"]?.figure, let resources = json["resources"]?.array
        else { return nil }
        self.init(seconds: seconds, peakSeconds: peakSeconds, resources.compactMap { Use($0) })
        self.standsFor = standsFor
        self.gaps = json["gaps"]?.array?.compactMap(\.string) ?? []
        self.caches = (json["caches"]?.array ?? []).compactMap { cache in
            guard let region = cache["region"]?.string, let nodes = cache["nodes"]?.int,
                (0...1_000).contains(nodes)
            else { return nil }
            return Cache(region: region, nodes: nodes)
        }
        guard self.uses.count == resources.count else { return nil }
    }
}

extension Observation.Use {
    fileprivate var json: JSONValue {
        let resource = self.resource
        return [
            "table": .string(resource.name.table), "region": .string(resource.name.region),
            "index": resource.name.index.map { .string($0) } ?? .null,
            "provisioned": resource.provisioned?.json ?? .null,
            "class": .string(resource.tableClass.rawValue), "isGlobal": .bool(resource.isGlobal),
            "isDeleted": .bool(resource.isDeleted), "presence": .figure(resource.presence),
            "bytes": resource.size.map { .figure($0.bytes) } ?? .null,
            "items": resource.size.map { .figure($0.items) } ?? .null,
            "units": self.traffic.units.json, "peak": self.peak.json,
            "getRecords": .figure(self.traffic.streamReads),
            "cachedReadUnits": .figure(self.traffic.cachedReads),
        ]
    }

    fileprivate init?(_ json: JSONValue) {
        guard let table = json["table"]?.string, let region = json["region"]?.string,
            let tableClass = json["class"]?.string.flatMap({ StorageClass(rawValue: $0) }),
            let units = Throughput(json["units"]), let peak = Throughput(json["peak"])
        else { return nil }
        var resource = Resource(.init(table: table, region: region, index: json["index"]?.string))
        resource.provisioned = Throughput(json["provisioned"])
        resource.tableClass = tableClass
        resource.isGlobal = json["isGlobal"] == true
        resource.isDeleted = json["isDeleted"] == true
        resource.presence = min(json["presence"]?.figure ?? 1, 1)
        if let bytes = json["bytes"]?.figure, let items = json["items"]?.figure {
            resource.size = Resource.Size(bytes: bytes, items: items)
        }
        let traffic = Traffic(
            units,
            streamReads: json["getRecords"]?.figure ?? 0,
            cachedReads: json["cachedReadUnits"]?.figure ?? 0
        )
        self.init(resource, traffic, peak: peak)
    }
}

extension Throughput {
    var json: JSONValue { ["reads": .figure(self.reads), "writes": .figure(self.writes)] }

    fileprivate init?(_ json: JSONValue?) {
        guard let reads = json?["reads"]?.figure, let writes = json?["writes"]?.figure else {
            return nil
        }
        self.init(reads: reads, writes: writes)
    }
}

extension JSONValue {
    /// With six decimals at most.
    static func figure(_ value: Double) -> JSONValue {
        let rounded = value < 1e9 ? (value * 1e6).rounded() / 1e6 : value.rounded()
        return rounded.isFinite ? .number("\(rounded)") : .null
    }

    /// A number that something can have been counted to.
    fileprivate var figure: Double? {
        self.numberText.flatMap { Double($0) }.flatMap { (0...1e20).contains($0) ? $0 : nil }
    }
}
