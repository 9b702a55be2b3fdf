/// The reader of the fault lines that earlier releases recorded, which have only a text.
///
/// No other code may take a fact from a fault's title.
struct ReleasedFaultTitle {
    private let words: [String]
    /// The name of a region whose nodes are unknown stands for them.
    private let cluster: [RecordedFault.Region]

    fileprivate init(_ title: String, in cluster: [RecordedFault.Region]) {
        self.words = title.split { $0.isWhitespace || $0 == "," || $0 == "=" }.map(String.init)
        self.cluster = cluster.map {
            $0.nodes.isEmpty ? .init(name: $0.name, nodes: [$0.name]) : $0
        }
    }

    /// Recognizes a hit, which has several words before its colon where an injection has one.
    ///
    ///     f1: partition us-east-1 ⇄ eu-west-1
    ///     f2 throttle us-east-1 PutItem orders: rejected
    static func isHit(_ text: String) -> Bool {
        guard let colon = text.firstIndex(of: ":") else { return false }
        return text[..<colon].contains(" ")
    }

    fileprivate var fault: RecordedFault {
        let kind =
            self.words.starts(with: ["route", "off"])
            ? .evacuation : self.words.first.flatMap(RecordedFault.Kind.init) ?? .other
        let all = self.cluster.map { $0.name }
        let named = all.filter(self.words.contains)
        switch kind {
        case .kill, .restart, .freeze, .clock, .disk: return self.nodeFault(kind)
        case .partition, .slow, .pauseReplication, .denyReplication: return self.linkFault(kind)
        case .regionDown:
            let nodes = named.flatMap(self.nodes)
            return RecordedFault(kind, shape: self.shape, nodes: nodes, in: self.cluster)
        case .endpoint:
            return RecordedFault(kind, shape: self.shape, wholeRegions: named, in: self.cluster)
        case .request, .pauseIndex, .pauseStream, .other:
            return RecordedFault(kind, wholeRegions: named.isEmpty ? all : named, in: self.cluster)
        case .emptyDNS, .evacuation, .surge, .control:
            return RecordedFault(kind, wholeRegions: named, in: self.cluster)
        }
    }

    private var shape: RecordedFault.Shape? {
        self.words.dropFirst(2).compactMap(RecordedFault.Shape.init).first
    }

    /// The words that name a part of the cluster, in order.
    private var targets: [String] {
        self.words.dropFirst().filter {
            $0 == "rest" || !self.nodes(of: $0).isEmpty || self.hostRegion(of: $0) != nil
        }
    }

    /// Returns the known nodes of a target; no history says which of several nodes a zone has.
    private func nodes(of target: String) -> [String] {
        self.cluster.flatMap { region in
            let isOnlyZone =
                region.nodes.count == 1 && region.nodes != [region.name]
                && (target.dropLast() == region.name && target.last?.isLetter == true
                    || target.hasPrefix(region.name + "/"))
            return region.nodes.filter { isOnlyZone || [$0, region.name, "all"].contains(target) }
        }
    }

    /// Returns the region in the name of a zone, a node, a DAX node or a service's copy.
    private func hostRegion(of target: String) -> String? {
        let name = target.split(separator: "@").last ?? ""
        return self.cluster.map { $0.name }.filter { name.hasPrefix($0) }.max()
    }

    private func nodeFault(_ kind: RecordedFault.Kind) -> RecordedFault {
        // In a step's text, the region after `leader --region` is not the target.
        let isLeader = self.words.contains("leader") && self.words.contains("--region")
        let target = self.targets.prefix(1)
        var fault = RecordedFault(
            kind,
            shape: kind == .disk ? self.shape : nil,
            nodes: isLeader ? [] : target.flatMap(self.nodes),
            hostRegions: target.compactMap(self.hostRegion),
            in: self.cluster
        )
        fault.copies = target.filter { $0.contains("@") }
        fault.wipes = self.words.last == "wiped"
        return fault
    }

    private func linkFault(_ kind: RecordedFault.Kind) -> RecordedFault {
        let sides = Array((self.targets.filter { $0 != "all" } + ["rest", "rest"]).prefix(2))
        let named = sides.flatMap(self.nodes)
        let rest = named.isEmpty ? [] : self.nodes(of: "all").filter { !named.contains($0) }
        let nodes = sides.map { $0 == "rest" ? rest : self.nodes(of: $0) }
        let links = RecordedFault.Links(sources: nodes[0], destinations: nodes[1])
        let isOneWay = self.words.contains("→") || self.words.contains("--one-way")
        return RecordedFault(
            kind,
            links: isOneWay ? [links] : [links, links.reversed],
            hostRegions: sides.compactMap(self.hostRegion),
            in: self.cluster
        )
    }
}

extension RecordedFault {
    /// Reads the title of a fault that an earlier release recorded, given the known nodes.
    public init(releasedTitle: String, in cluster: [Region]) {
        self = ReleasedFaultTitle(releasedTitle, in: cluster).fault
    }

    /// Reads a title without knowing any nodes, so a fault on a node takes no region down.
    public init(releasedTitle: String, regions: [String]) {
        self.init(releasedTitle: releasedTitle, in: regions.map { Region(name: $0, nodes: []) })
        self.nodes = []
        self.links = []
        self.membership = []
    }
}

extension HistoryAnnotation {
    /// Returns the ID and the title of an injection or a heal, such as `f1: kill us-east-1-a`.
    public func faultLabel(in names: HistoryStringTable) -> (id: String, title: String) {
        let text = names.displayName(self.text)
        let id = self.faultID.map { names.displayName($0) } ?? String(text.prefix { $0 != ":" })
        guard text.hasPrefix(id + ":") else { return (id, text) }
        return (id, String(text.dropFirst(id.count + 1).drop { $0 == " " }))
    }
}
