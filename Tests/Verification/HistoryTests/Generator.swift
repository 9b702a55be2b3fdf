import History
import Primitives

/// Draws of the tests' own; the draws of the simulator may change without theirs.
extension SplitMix64 {
    mutating func below(_ bound: Int) -> Int { Int(self.next() % UInt64(bound)) }

    mutating func oneIn(_ odds: Int) -> Bool { self.below(odds) == 0 }

    /// Bytes of any kind: often letters, sometimes controls, quotes and broken UTF-8.
    mutating func bytes() -> [UInt8] {
        let pieces: [[UInt8]] = [
            Array("k".utf8), Array("wé".utf8), [0xFF], [0xED, 0xB2, 0x80], Array("\"\\/".utf8),
            [0], [0x1F], [0xC3], Array("🪸".utf8), [0xF4, 0x90, 0x80, 0x80], [0x7F],
        ]
        return (0..<self.below(5)).flatMap { _ in pieces[self.below(pieces.count)] }
    }
}

/// Histories in which every event and every field occurs; they need not make sense.
struct HistoryGenerator {
    var chance: SplitMix64
    var history: History

    init(seed: UInt64) {
        self.chance = SplitMix64(seed: seed)
        let regions = ["us-east-1", "eu-west-1", "名"]
        self.history = History(
            header: HistoryHeader(
                host: seed % 2 == 0 ? .simulation : .gateway,
                seed: seed % 3 == 0 ? nil : "\(seed)",
                topology: seed % 5 == 0 ? nil : "three\n\"regions\"",
                regions: regions
            )
        )
    }

    mutating func history(events: Int) -> History {
        for _ in 0..<events { self.history.append(self.event()) }
        return self.history
    }

    private mutating func number() -> UInt64 {
        let numbers: [UInt64] = [0, 1, 9, 10, 1_732_170_000_000_000_000, .max]
        return numbers[self.chance.below(numbers.count)]
    }

    private mutating func timestamp() -> HistoryTimestamp {
        HistoryTimestamp(self.number(), RegionRank(self.chance.below(3)))
    }

    private mutating func write() -> InternedWriteID {
        self.history.names.internWrite(self.chance.bytes())
    }

    private mutating func key() -> InternedKey {
        self.history.names.internKey(self.chance.bytes(), table: self.chance.bytes())
    }

    private mutating func observed() -> ObservedValue {
        switch self.chance.below(3) {
        case 0: .unknown
        case 1: .nothing
        default: .write(self.write())
        }
    }

    private mutating func event() -> HistoryEvent {
        let time = self.number()
        switch self.chance.below(13) {
        case 0: return .invoke(self.invocation())
        case 1:
            return .ok(
                SuccessfulOperation(
                    id: self.number(),
                    write: self.observed(),
                    previous: self.observed(),
                    timestamp: self.chance.oneIn(2) ? self.timestamp() : nil,
                    time: time
                )
            )
        case 2:
            let error = self.history.names.internString(FailedOperation.conditionFailed)
            let seen = self.observed()
            return .fail(
                FailedOperation(id: self.number(), error: error, previous: seen, time: time)
            )
        case 3:
            let error = self.history.names.internString("time\tout")
            return .info(IndeterminateOperation(id: self.number(), error: error, time: time))
        case 4: return .apply(self.application())
        case 5:
            return .final(
                FinalReplicaState(
                    node: self.history.names.internNode("a"),
                    region: 2,
                    key: self.key(),
                    write: self.observed(),
                    timestamp: self.chance.oneIn(2) ? self.timestamp() : nil,
                    isDelete: self.chance.oneIn(2)
                )
            )
        case 6: return .delivery(self.delivery(at: time))
        case 8:
            let table = self.history.names.internTable("t")
            let origin = self.chance.oneIn(2) ? RegionRank(2) : nil
            return .table(
                TableCreationEvent(
                    table,
                    in: 1,
                    from: origin,
                    isPreloaded: origin == nil,
                    time: time
                )
            )
        case 9: return .pageRequest(self.pageRequest())
        case 10:
            return .row(
                PageRow(
                    id: self.number(),
                    key: self.key(),
                    write: self.observed(),
                    indexKey: self.chance.oneIn(2) ? self.history.names.internString("p|7") : nil
                )
            )
        case 11:
            guard self.chance.oneIn(3) else { return .settled(time) }
            let last = self.chance.oneIn(2) ? self.history.names.internString("p|7") : nil
            return .page(PageCompletion(id: self.number(), last: last, time: time))
        default: return self.annotationEvent(at: time)
        }
    }

    private mutating func annotationEvent(at time: HistoryTime) -> HistoryEvent {
        let logEvent = HistoryAnnotation(
            self.history.names.internString("cut"),
            time: self.chance.oneIn(2) ? time : nil
        )
        switch self.chance.below(3) {
        case 0: return .fault(logEvent)
        case 1: return .heal(logEvent)
        default: return .note(logEvent)
        }
    }

    private mutating func delivery(at time: HistoryTime) -> TriggerDeliveryEvent {
        TriggerDeliveryEvent(
            of: self.timestamp(),
            key: self.key(),
            node: self.history.names.internNode("a"),
            region: 1,
            time: time
        )
    }

    private mutating func invocation() -> OperationInvocation {
        let operation = OperationKind.allCases[self.chance.below(4)]
        let conditions: [WriteCondition] = [
            .none, .exists(true), .exists(false), .previous(self.write()),
        ]
        return OperationInvocation(
            id: self.number(),
            client: UInt32(self.chance.below(4)),
            region: RegionRank(self.chance.below(3)),
            operation: operation,
            key: self.key(),
            write: operation.isWrite ? self.write() : nil,
            condition: conditions[self.chance.below(4)],
            isConsistent: self.chance.oneIn(2),
            transaction: self.chance.oneIn(2) ? self.number() : nil,
            time: self.number()
        )
    }

    private mutating func pageRequest() -> PageRequest {
        var request = PageRequest(
            id: self.number(),
            client: UInt32(self.chance.below(4)),
            region: RegionRank(self.chance.below(3)),
            table: self.history.names.internTable("t\(self.chance.below(2))"),
            keyTypes: self.history.names.internString("SN"),
            time: self.number()
        )
        let text = { (generator: inout Self) in
            generator.chance.oneIn(2) ? generator.history.names.internString("a\"b") : nil
        }
        request.index = text(&self)
        request.prefix = text(&self)
        request.filter = text(&self)
        request.after = text(&self)
        let relation = SortKeyRangeCondition.Comparison.allCases[self.chance.below(6)]
        if let from = text(&self) {
            request.range = SortKeyRangeCondition(
                relation,
                from,
                to: relation == .between ? from : nil
            )
        }
        request.isPartial = self.chance.oneIn(2)
        request.isBackward = self.chance.oneIn(2)
        request.isConsistent = self.chance.oneIn(2)
        if self.chance.oneIn(2) { request.limit = self.number() }
        if self.chance.oneIn(2) {
            request.segment = HistoryScanSegment(self.number(), of: self.number())
        }
        return request
    }

    private mutating func application() -> ReplicaApplyEvent {
        ReplicaApplyEvent(
            node: self.history.names.internNode("us-east-1-\(self.chance.below(3))"),
            region: RegionRank(self.chance.below(3)),
            partition: self.number(),
            sequence: self.number(),
            key: self.key(),
            write: self.observed(),
            isDelete: self.chance.oneIn(2),
            timestamp: self.timestamp(),
            decision: ApplyDecision.allCases[self.chance.below(3)],
            comparedWith: self.chance.oneIn(2) ? self.timestamp() : nil,
            time: self.chance.oneIn(2) ? self.number() : nil
        )
    }
}
