import ControlAPI
import EventLoop
import Journaling
import NodeCore
import OperatingSystem
import PartitionStore
import Primitives
import RaftGroups
import RocksStore
import Topology

/// Builds the node's status report.
extension NodeHost {
    func reportStatus(_: NoParameters) -> NodeAPI.Status {
        let report = self.core.node.reporter.status(now: self.now)
        let usage = ProcessUsage.current()
        // Skew is measured by the difference of these two, so they are read back to back.
        let now = self.loop.now
        let wall = self.wallClock.now(monotonic: now)
        return .init {
            ($0.node, $0.region, $0.zone) = (self.member.name, self.region.name, self.member.zone)
            ($0.pid, $0.incarnation, $0.ready) = (getpid(), report.incarnation, report.isReady)
            $0.uptimeMs = (now - self.startedAt) / 1_000_000
            ($0.wallTimeNs, $0.monotonicNs) = (wall.nanoseconds, now)
            $0.exactZeroNs = SkewedClock.wallTimeAtMonotonicZero(origin: self.loop.origin)
            $0.residentBytes = usage.residentBytes
            $0.storeBytes = self.disk.memoryUsage.map { memory in
                .init {
                    ($0.memtables, $0.blockCache) = (memory.memtables, memory.blockCache)
                    $0.tableReaders = memory.tableReaders
                }
            }
            $0.logBytes = UInt64(self.disk.storage.journal.liveBytes)
            $0.retainedBytes = self.retainedBytes
            $0.cpuMicroseconds = usage.cpuNanoseconds / 1_000
            $0.program = self.program
            $0.applyLogError = self.applyLog?.failure
            $0.traces = self.tracer?.status
            ($0.disk, $0.diskError) = (self.diskStatus, self.stallError?.message)
            $0.clock.offsetNs = self.wallClock.settings.offsetNanoseconds
            $0.clock.driftPpm = self.wallClock.settings.driftPPM
            $0.greatestStampNs = report.latestTimestamp
            $0.pausedReplication =
                self.regionNames(of: report.pausedRegions)
                + report.pausedTables.map { "\(self.name(ofRegion: $0.region)) of \($0.table)" }
            $0.catalog.leader = report.catalogLeader.map(self.nodeName(of:))
            $0.catalog.term = report.catalogTerm
            $0.catalog.version = self.core.node.catalogVersion
            $0.peers = report.peers.map(self.encodePeerStatus)
            $0.unreached = self.topology.presentNodes
                .filter { $0.id != self.member.id && !self.network.isConnected(to: $0.id) }
                .map(\.name)
            ($0.groups.total, $0.groups.leading) = (report.groups, report.leading)
            $0.tables = report.tables.map(self.encodeTableStatus)
            $0.strongTables = report.strongTables.map(self.encodeMRSCTable)
            $0.ring = report.ring.map { node, share in
                .init { ($0.node, $0.share) = (self.nodeName(of: node), Double(share) / 1e6) }
            }
        }
    }

    private var retainedBytes: NodeAPI.Status.RetainedBytes? {
        guard self.disk.items != nil else { return nil }
        let data = self.core.node.reporter.retainedData
        return .init {
            ($0.items, $0.replicationBacklog) = (data.items, data.replicationBacklog)
            ($0.stream, $0.otherReaders) = (data.stream, data.otherReaders)
            ($0.followers, $0.unflushed) = (data.followers, data.unflushed)
        }
    }

    var diskStatus: String {
        switch self.stallError {
        case nil: "ok"
        case .noSpace: "full"
        case .io, .corrupt: "fails"
        }
    }

    private func encodePeerStatus(_ peer: NodeStatus.Peer) -> NodeAPI.Status.Peer {
        .init {
            ($0.node, $0.connected) = (self.nodeName(of: peer.node), peer.isConnected)
            $0.clockOffsetNs = self.peerClocks.offset(of: peer.node, now: self.now)
            $0.lastHeardMs = peer.silence / 1_000_000
        }
    }

    private func encodeTableStatus(_ table: NodeStatus.Table) -> NodeAPI.Status.Table {
        .init {
            ($0.name, $0.status) = (table.name, table.status)
            ($0.replicas, $0.waitsFor) = (
                self.regionNames(of: table.replicas), self.regionNames(of: table.awaitedRegions)
            )
            $0.partitions = table.partitions.enumerated().map { offset, partition in
                .init {
                    ($0.id, $0.place) = (partition.id.number, offset + 1)
                    $0.leader = partition.leader.map(self.nodeName(of:))
                    ($0.role, $0.term) = (partition.role, partition.term)
                    ($0.commit, $0.applied) = (partition.commit, partition.applied)
                    ($0.items, $0.bytes) = (partition.items, partition.bytes)
                    $0.tombstones = partition.tombstones
                    $0.members = partition.members.map { self.nodeName(of: $0.node) }
                }
            }
            guard table.timeLeft != nil || table.isInaccessible else { return }
            $0.denial = .init {
                $0.leftMs = table.timeLeft.map { $0 / 1_000_000 }
                $0.isStrong = table.isInaccessible
            }
        }
    }

    func nodeName(of node: NodeID) -> String { self.topology.node(node).name }

    func name(ofRegion region: RegionID) -> String { self.topology.region(region).name }

    func regionNames(of regions: [RegionID]) -> [String] { regions.map(self.name(ofRegion:)) }
}
