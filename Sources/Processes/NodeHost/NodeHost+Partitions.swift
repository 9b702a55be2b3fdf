import Catalog
import ControlAPI
import DataModel
import NodeCore
import Placement
import Primitives
import Topology

/// Reports key ranges and their load, and executes an operator's splits and merges.
extension NodeHost {
    func reportPartitions(_ request: NodeAPI.PartitionsRequest) -> NodeAPI.PartitionsResponse {
        let reporter = self.core.node.reporter
        let period = Self.loadSamplingPeriod(of: self.core.node)
        let reports = reporter.partitioningReports(of: request.table, now: self.now)
        let limits = self.core.node.settings.splitLimits ?? PartitionSplitLimits()
        let isLeader = self.core.node.catalogLeader == self.member.id
        let omitsList = request.listsOnLeaderOnly == true && !isLeader
        return .init {
            $0.catalogVersion = self.core.node.catalogVersion
            $0.catalogLeader = self.core.node.catalogLeader.map(self.nodeName(of:))
            $0.periodNs = period
            $0.limits = .init {
                $0.bytes = limits.bytes
                ($0.readUnits, $0.writeUnits) = (limits.readUnits, limits.writeUnits)
                ($0.splitAfterNs, $0.mergeAfterNs) = (limits.splitAfter, limits.mergeAfter)
            }
            $0.tables = reports.map { report in
                var report = report
                if omitsList { report.serving = [] }
                return self.encodeTablePartitions(
                    report,
                    key: request.key,
                    period: period,
                    reporter: reporter
                )
            }
        }
    }

    /// Returns the load measurement period; inlining this crashes the Swift 6.3 optimizer.
    @inline(never) private static func loadSamplingPeriod(of node: borrowing Node) -> Nanoseconds? {
        node.reporter.loadPeriod
    }

    func findSplitPoint(_ request: NodeAPI.FindSplitPointRequest) -> Acknowledgment {
        self.submitEvent(.findSplitPoint(PartitionID(request.partition)))
        return Acknowledgment()
    }

    func splitOrMerge(_ request: NodeAPI.SplitOrMergeRequest) throws(APIError) -> Acknowledgment {
        let parents = request.parents.map(PartitionID.init)
        let at = request.at.flatMap(Self.parseKeyBoundary)
        let reshaping: RepartitionPlan
        if parents.count == 1, let at {
            reshaping = .split(parents[0], at: at)
        } else if parents.count == 2 {
            reshaping = .merge(parents[0], parents[1])
        } else {
            throw APIError(400, "expected two 'parents', or one with a split point 'at'")
        }
        guard self.core.node.catalogLeader == self.member.id else {
            throw APIError(503, "this node does not lead the catalog")
        }
        if let rejection = self.core.node.reporter.repartitionRejection(for: reshaping) {
            throw APIError(409, rejection.rawValue)
        }
        self.submitEvent(.reshape(reshaping))
        return Acknowledgment()
    }

    /// The ends of a range in hexadecimal.
    static func formatRangeAsHex(_ range: KeyRange) -> (String, String?) {
        (Self.formatBoundaryAsHex(range.start), range.end.map(Self.formatBoundaryAsHex))
    }

    /// The keys at the ends of a range, where these are inside item collections.
    private static func boundaryKeys(of range: KeyRange, notation: KeyTextCodec) -> (
        String?, String?
    ) {
        (
            Self.formatBoundaryKey(at: range.start, notation: notation),
            Self.formatBoundaryKey(at: range.end, notation: notation)
        )
    }

    private static func formatBoundaryKey(at boundary: KeyBoundary?, notation: KeyTextCodec)
        -> String?
    {
        guard let boundary, !boundary.rest.isEmpty else { return nil }
        return notation.formatKey(boundary.bytes)
    }

    private func encodeTablePartitions(
        _ report: PartitioningReport,
        key: String?,
        period: Nanoseconds?,
        reporter: NodeReporter
    ) -> NodeAPI.PartitionsResponse.Table {
        let notation = report.notation
        return .init {
            ($0.table, $0.index) = (report.table, report.index)
            ($0.bornWith, $0.keyForm) = (report.initialCount, notation.form)
            $0.place = key.flatMap(notation.parseKey).map {
                Self.formatBoundaryAsHex(KeyBoundary(key: $0))
            }
            $0.partitions = report.serving.map {
                self.encodePartition($0, hot: reporter.hotPartitionState($0.id), in: report)
            }
            $0.underWay = report.inFlight.map { Self.encodeRepartition($0, notation: notation) }
            $0.history = report.history.map { Self.encodeRepartition($0, notation: notation) }
            $0.retired = report.retired.map { Self.encodeRetiredPartition($0, in: report) }
            $0.replicas = report.replicas.map {
                self.encodeReplicaLoad($0, period: period, notation: notation)
            }
        }
    }

    private func encodePartition(
        _ partition: PlacedPartition,
        hot: SplitPolicy.HotPartition?,
        in report: PartitioningReport
    ) -> NodeAPI.PartitionsResponse.Partition {
        let notation = report.notation
        let token = PartitionMap.placementToken(table: report.id, range: partition.range)
        return .init {
            $0.position = Self.formatBoundaryAsHex(KeyBoundary(token))
            ($0.from, $0.to) = Self.formatRangeAsHex(partition.range)
            ($0.fromKey, $0.toKey) = Self.boundaryKeys(of: partition.range, notation: notation)
            $0.id = partition.id.number
            $0.nodes = partition.replicas.map { self.nodeName(of: $0.node) }
            guard let hot else { return }
            ($0.hotForNs, $0.obstacle) = (self.now.since(hot.since), .some(hot.blocker?.rawValue))
        }
    }

    static func encodeRepartition(_ repartition: Repartition, notation: KeyTextCodec)
        -> NodeAPI.RepartitionStatus
    {
        .init {
            ($0.from, $0.to) = Self.formatRangeAsHex(repartition.range)
            ($0.fromKey, $0.toKey) = Self.boundaryKeys(of: repartition.range, notation: notation)
            $0.kind = repartition.isMerge ? "merge" : "split"
            $0.parents = repartition.parents.map(\.number)
            $0.heirs = repartition.children.map(\.number)
            $0.at = Self.formatBoundaryAsHex(repartition.boundary)
            $0.atKey = Self.formatBoundaryKey(at: repartition.boundary, notation: notation)
            ($0.cause, $0.phase) = ("\(repartition.cause)", "\(repartition.phase)")
            $0.beganAtNs = repartition.beganAt.nanoseconds
            $0.endedAtNs = repartition.endedAt?.nanoseconds
        }
    }

    private static func encodeRetiredPartition(
        _ retired: RetiredPartition,
        in report: PartitioningReport
    )
        -> NodeAPI.PartitionsResponse.RetiredPartitionInfo
    {
        let waits = [
            ("other regions", retired.hasUnreplicatedChanges),
            ("indexes", retired.hasPendingIndexChanges),
            ("triggers", !report.triggers.allSatisfy(retired.triggersDone.contains)),
        ]
        return .init {
            ($0.from, $0.to) = Self.formatRangeAsHex(retired.range)
            ($0.fromKey, $0.toKey) = Self.boundaryKeys(of: retired.range, notation: report.notation)
            ($0.id, $0.retiredAtNs) = (retired.id.number, retired.retiredAt.nanoseconds)
            $0.waitsFor = waits.filter(\.1).map(\.0)
        }
    }

    private func encodeReplicaLoad(
        _ replica: PartitioningReport.Replica,
        period: Nanoseconds?,
        notation: KeyTextCodec
    ) -> NodeAPI.PartitionsResponse.Replica {
        .init {
            ($0.id, $0.lead) = (
                replica.partition.number, replica.leaderState.map(Self.encodeLeaderState)
            )
            guard let meter = replica.meter, let span = period else { return }
            let rate = { LoadRate.milliunitsPerSecond(halfUnits: $0, in: span) }
            ($0.reads, $0.writes) = (
                meter.loadRate(over: span).reads, meter.loadRate(over: span).writes
            )
            $0.othersMax = rate(meter.sketch.othersMax)
            $0.keys = meter.sketch.hottest.map { key, counter in
                .init {
                    $0.key = notation.formatPartitionKey(of: key)
                    ($0.most, $0.least) = (rate(counter.count), rate(counter.count - counter.error))
                }
            }
        }
    }

    private static func encodeLeaderState(_ lead: PartitioningReport.LeaderState)
        -> NodeAPI.PartitionsResponse.LeaderStats
    {
        .init {
            ($0.term, $0.items, $0.bytes) = (lead.term, lead.items, lead.bytes)
            ($0.hasShards, $0.hasConflicts) = (lead.hasShards, lead.hasConflicts)
            switch lead.midpoint {
            case .at(let boundary): $0.middle = Self.formatBoundaryAsHex(boundary)
            case .blocked(let blocker): $0.obstacle = blocker.rawValue
            case nil: break
            }
        }
    }
}
