import Catalog
import ControlAPI
import DataModel
import NodeCore
import Placement
import Primitives
import Topology

/// Reports key ranges and their load, and executes an operator's splits and merges.
extension NodeHost {
    func partitions(_ request: NodeAPI.PartitionsRequest) -> NodeAPI.Partitions {
        let reports = self.turns.node.cutReports(of: request.table, now: self.now)
        let limits = self.turns.node.settings.splits ?? SplitLimits()
        return .init {
            $0.catalogVersion = self.turns.node.catalogVersion
            $0.catalogLeader = self.turns.node.catalogLeader.map(self.name(of:))
            $0.periodNs = Self.period(of: self.turns.node)
            $0.limits = .init {
                $0.bytes = limits.bytes
                ($0.readUnits, $0.writeUnits) = (limits.readUnits, limits.writeUnits)
                ($0.splitAfterNs, $0.mergeAfterNs) = (limits.splitAfter, limits.mergeAfter)
            }
            $0.tables = reports.map { self.message($0, key: request.key) }
        }
    }

    /// Inlined, it crashes the optimizer of Swift 6.3.
    @inline(never) private static func period(of node: borrowing Node) -> Nanoseconds? {
        node.heatPeriod
    }

    func survey(_ request: NodeAPI.SurveyRequest) -> Acknowledgment {
        self.submit(.survey(PartitionID(request.partition)))
        return Acknowledgment()
    }

    func reshape(_ request: NodeAPI.ReshapeRequest) throws(APIError) -> Acknowledgment {
        let parents = request.parents.map(PartitionID.init)
        let at = request.at.flatMap(Self.boundary)
        let reshaping: Reshaping
        if parents.count == 1, let at {
            reshaping = .split(parents[0], at: at)
        } else if parents.count == 2 {
            reshaping = .merge(parents[0], parents[1])
        } else {
            throw APIError(400, "expected two 'parents', or one with a split point 'at'")
        }
        guard self.turns.node.catalogLeader == self.member.id else {
            throw APIError(503, "this node does not lead the catalog")
        }
        if let refusal = self.turns.node.refusal(of: reshaping) {
            throw APIError(409, refusal.rawValue)
        }
        self.submit(.reshape(reshaping))
        return Acknowledgment()
    }

    /// The ends of a range in hexadecimal.
    static func span(_ range: KeyRange) -> (String, String?) {
        (Self.place(range.start), range.end.map(Self.place))
    }

    /// The keys at the ends of a range, where these are inside item collections.
    private static func keys(_ range: KeyRange, _ notation: KeyNotation) -> (String?, String?) {
        (Self.key(range.start, notation), Self.key(range.end, notation))
    }

    private static func key(_ boundary: KeyBoundary?, _ notation: KeyNotation) -> String? {
        guard let boundary, !boundary.rest.isEmpty else { return nil }
        return notation.text(of: boundary.bytes)
    }

    private func message(_ report: CutReport, key: String?) -> NodeAPI.Partitions.Table {
        let notation = report.notation
        return .init {
            ($0.table, $0.index) = (report.table, report.index)
            ($0.bornWith, $0.keyForm) = (report.bornWith, notation.form)
            $0.place = key.flatMap(notation.bytes).map { Self.place(KeyBoundary(key: $0)) }
            $0.partitions = report.serving.map { self.message($0, notation) }
            $0.underWay = report.underWay.map { Self.message($0, notation) }
            $0.history = report.history.map { Self.message($0, notation) }
            $0.retired = report.retired.map { Self.message($0, report) }
            $0.replicas = report.replicas.map { self.message($0, notation) }
        }
    }

    private func message(_ partition: PlacedPartition, _ notation: KeyNotation)
        -> NodeAPI.Partitions.Partition
    {
        .init {
            ($0.from, $0.to) = Self.span(partition.range)
            ($0.fromKey, $0.toKey) = Self.keys(partition.range, notation)
            $0.id = partition.id.number
            $0.nodes = partition.replicas.map { self.name(of: $0.node) }
            guard let hot = self.turns.node.hot(partition.id) else { return }
            ($0.hotForNs, $0.obstacle) = (self.now.since(hot.since), .some(hot.obstacle?.rawValue))
        }
    }

    static func message(_ succession: Succession, _ notation: KeyNotation) -> NodeAPI.Succession {
        .init {
            ($0.from, $0.to) = Self.span(succession.range)
            ($0.fromKey, $0.toKey) = Self.keys(succession.range, notation)
            $0.kind = succession.isMerge ? "merge" : "split"
            $0.parents = succession.parents.map(\.number)
            $0.heirs = succession.heirs.map(\.number)
            $0.at = Self.place(succession.boundary)
            $0.atKey = Self.key(succession.boundary, notation)
            ($0.cause, $0.phase) = ("\(succession.cause)", "\(succession.phase)")
            $0.beganAtNs = succession.beganAt.nanoseconds
            $0.endedAtNs = succession.endedAt?.nanoseconds
        }
    }

    private static func message(_ retired: RetiredPartition, _ report: CutReport)
        -> NodeAPI.Partitions.Retired
    {
        let waits = [
            ("other regions", retired.owesRegions), ("indexes", retired.owesIndexes),
            ("triggers", !report.triggers.allSatisfy(retired.triggersDone.contains)),
        ]
        return .init {
            ($0.from, $0.to) = Self.span(retired.range)
            ($0.fromKey, $0.toKey) = Self.keys(retired.range, report.notation)
            ($0.id, $0.retiredAtNs) = (retired.id.number, retired.retiredAt.nanoseconds)
            $0.waitsFor = waits.filter(\.1).map(\.0)
        }
    }

    private func message(_ replica: CutReport.Replica, _ notation: KeyNotation)
        -> NodeAPI.Partitions.Replica
    {
        .init {
            ($0.id, $0.lead) = (replica.partition.number, replica.lead.map(Self.message))
            guard let meter = replica.meter, let span = Self.period(of: self.turns.node) else {
                return
            }
            let rate = { Heat.rate(halfUnits: $0, in: span) }
            ($0.reads, $0.writes) = (meter.heat(in: span).reads, meter.heat(in: span).writes)
            $0.othersMax = rate(meter.sketch.othersMax)
            $0.keys = meter.sketch.hottest.map { key, counter in
                .init {
                    $0.key = notation.partitionText(of: key)
                    ($0.most, $0.least) = (rate(counter.count), rate(counter.count - counter.error))
                }
            }
        }
    }

    private static func message(_ lead: CutReport.Lead) -> NodeAPI.Partitions.Lead {
        .init {
            ($0.term, $0.items, $0.bytes) = (lead.term, lead.items, lead.bytes)
            ($0.hasShards, $0.hasConflicts) = (lead.hasShards, lead.hasConflicts)
            switch lead.middle {
            case .at(let boundary): $0.middle = Self.place(boundary)
            case .nowhere(let obstacle): $0.obstacle = obstacle.rawValue
            case nil: break
            }
        }
    }
}
