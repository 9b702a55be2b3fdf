import NodeCore
import Primitives
import RaftGroups

/// What nodes sent each other in some time, by what it was for.
public struct MessageCount: Sendable {
    /// Answers count as what they answer.
    public enum Purpose: Int, CaseIterable, Sendable {
        case greetings
        /// The log of a region's catalog, and what is reported to its leader.
        case catalog
        /// The logs of partitions.
        case partitions
        /// Requests for another node, without their bodies: the simulation has no HTTP.
        case forwarded
        /// Changes of items, between regions.
        case replication
        /// Records of global tables, between regions and from there to a catalog's leader.
        case records
        /// What only real hosts send.
        case hosts

        init(_ message: Message) {
            switch message {
            case .greeting, .greetingAcknowledged: self = .greetings
            case .raft(let group, _, _, _), .snapshotReceived(let group, _, _, _):
                self = group == .catalog ? .catalog : .partitions
            case .snapshotChunk(let chunk): self = chunk.group == .catalog ? .catalog : .partitions
            case .join, .welcome, .catalogFence, .catalogFenced, .partitionReady, .partitionReport,
                .partitionLost, .partitionEnded, .moveReport, .lineage, .heat, .capacity:
                self = .catalog
            case .operation, .operationAnswer, .ask, .work, .workDone: self = .forwarded
            case .replicate, .replicated, .quorum, .survive: self = .replication
            case .globalTable, .globalTableAnswer: self = .records
            case .clockReading, .trace, .probe, .probeAnswer, .probeLoad: self = .hosts
            }
        }
    }

    public struct Sum: Equatable, Sendable {
        public var messages = 0
        /// Of frames, with their headers and without those of TCP.
        public var bytes = 0
    }

    private var sums = Purpose.allCases.map { _ in Sum() }
    private var frame: [UInt8] = []

    public subscript(purpose: Purpose) -> Sum { self.sums[purpose.rawValue] }

    mutating func add(_ message: Message) {
        self.frame.removeAll(keepingCapacity: true)
        FrameFormat.append(message, sentAt: .zero, to: &self.frame)
        let place = Purpose(message).rawValue
        self.sums[place].messages += 1
        self.sums[place].bytes += self.frame.count
    }
}
