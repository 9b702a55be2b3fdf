import History

/// Judges whether the transactions and single writes of each region fit one order that real time
/// allows, in which each sees all that came before it and nothing else (strict serializability).
///
/// Versions have unique names and known places, so what must come before what is a graph, and there
/// is an order if it has no circle (Kingsbury & Alvaro, *Elle: Inferring Isolation Anomalies from
/// Experimental Observations*, VLDB 2020). The shortest circle is the counterexample. Where answers
/// say too little for that, an order that is found proves the history good, and else it is unknown.
struct TransactionCheck {
    private let file: CaseFile
    private let stepsMax: Int
    private var result = CheckResult(.transactions)
    private var lives: Lives
    private var writes = 0
    private var steps = 0
    private var doubt: String?

    /// Counterexamples are costly to make short; others are only counted.
    private static let toldMax = 50

    init(_ file: CaseFile, _ plan: CheckPlan) {
        self.file = file
        self.stepsMax = plan.stepsMax
        self.lives = Lives(file)
    }

    mutating func run() -> CheckResult {
        // Histories without transactions pay nothing.
        guard !self.file.evidence.transactions.isEmpty else { return self.result }
        let fates = Fates(self.file)
        self.findTorn(fates)
        self.findDirtyReads()
        var isConcerned = [Bool](repeating: false, count: 256)
        for operation in self.file.evidence.operations where operation.isPart {
            isConcerned[Int(operation.region)] = true
        }
        for region in isConcerned.indices where isConcerned[region] {
            self.judge(RegionRank(region), fates)
        }
        self.result.figures = [
            Figure("cancelled", fates.fates.count { $0 == .cancelled }),
            Figure("single writes", self.writes), Figure("steps", self.steps),
        ]
        if let doubt, self.result.verdict.isValid { self.result.verdict = .unknown(doubt) }
        return self.result
    }

    // MARK: All or nothing

    /// Transactions of which one part succeeded and another was refused.
    private mutating func findTorn(_ fates: Fates) {
        guard !fates.torn.isEmpty else { return }
        var parts: [Int: [String]] = [:]
        for number in fates.torn { parts[number] = [] }
        for operation in self.file.evidence.operations where operation.isPart {
            parts[Int(operation.transaction)]?.append(self.file.line(operation))
        }
        for number in fates.torn {
            let text = "partial transaction: one part succeeded and another was rejected"
            self.result.violate(text, parts[number] ?? [])
        }
    }

    /// What was refused may not be seen, by whomever.
    private mutating func findDirtyReads() {
        let file = self.file
        for reader in file.evidence.operations {
            guard let maker = self.refusedMaker(of: reader.seen) else { continue }
            self.violateDirty(reader.seen, maker, file.line(reader))
        }
        for record in file.evidence.applied where record.decision == .applied {
            guard let maker = self.refusedMaker(of: record.write), maker.isPart else { continue }
            self.violateDirty(record.write, maker, file.text(record))
        }
    }

    private func refusedMaker(of seen: Observed) -> Operation? {
        guard let write = seen.name, let row = self.file.writer(of: write),
            !self.file.isShared(write)
        else { return nil }
        let maker = self.file.operation(row)
        return maker.isRefused ? maker : nil
    }

    private mutating func violateDirty(_ seen: Observed, _ maker: Operation, _ witness: String) {
        let what = maker.isPart ? "its transaction was cancelled" : "it had failed"
        self.result.violate(
            "dirty read: \(self.file.text(seen)) was seen although \(what)",
            [self.file.line(maker), witness]
        )
    }

    // MARK: One order

    private mutating func judge(_ region: RegionRank, _ fates: Fates) {
        var builder = TieBuilder(self.file, fates, in: region)
        self.result.judged += builder.acts.all.count { self.isTransaction($0) }
        self.writes += builder.acts.all.count { !self.isTransaction($0) }
        for key in 0..<self.file.keyCount where fates.isTouched[key] {
            self.add(key, region, to: &builder)
        }
        let graph = ActGraph(builder.acts.all, builder.ties)
        var search = CircleSearch(graph)
        let components = search.components()
        for component in components.sorted(by: { $0.count < $1.count }).prefix(Self.toldMax) {
            let circle = search.circle(in: component, stepsMax: self.stepsMax)
            self.tell(circle, graph, builder.acts, region)
        }
        self.result.violations += max(0, components.count - Self.toldMax)
        self.steps += builder.steps + search.steps
        guard components.isEmpty else { return }
        self.doubt = self.doubt ?? builder.doubt
        guard !builder.touches.isEmpty else { return }
        var rehearsal = Rehearsal(
            graph,
            builder,
            mayHoldItems: self.file.evidence.allowsEarlierItems,
            stepsMax: self.stepsMax
        )
        if let item = rehearsal.run() {
            let key = self.file.text(builder.openItems[item])
            let place = "\(key) in \(self.file.names.display(region: region))"
            self.doubt =
                self.doubt ?? "\(place): the history allows too many version orders to check"
        }
        self.steps += rehearsal.steps
    }

    private func isTransaction(_ act: Act) -> Bool {
        act.row != CaseFile.none && self.file.operation(act.row).isPart
    }

    /// Tells a region's part in an item from that of others.
    private mutating func add(_ key: Int, _ region: RegionRank, to builder: inout TieBuilder) {
        var rows: [UInt32] = []
        var hasOthers = false
        for row in self.file.operations[key] {
            let operation = self.file.operation(row)
            if operation.region == region {
                rows.append(row)
            } else if operation.mayHaveWritten {
                hasOthers = true
            }
        }
        guard !rows.isEmpty else { return }
        hasOthers =
            hasOthers
            || self.file.applied[key].contains {
                let record = self.file.decision($0)
                return record.region == region && record.stamp.region != region
            }
        for life in self.lives.divide(key, in: region, rows) {
            builder.add(key, life, hasOthers: hasOthers)
        }
    }

    // MARK: Counterexamples

    private mutating func tell(
        _ circle: [CircleSearch.Hop],
        _ graph: ActGraph,
        _ acts: Acts,
        _ region: RegionRank
    ) {
        let ties = graph.ties(around: circle)
        let story = CircleStory(self.file, acts, circle.map(\.act), ties)
        let place = self.file.names.display(region: region)
        self.result.violate("\(place): \(Anomaly(ties).text)", story.lines)
    }
}

extension ActGraph {
    /// The plainest tie between each two neighbours of a circle; of a pair by one item, if it can
    /// be.
    func ties(around circle: [CircleSearch.Hop]) -> [TieList.Edge] {
        let all = circle.map { hop in
            let direct = self.edges(from: hop.act).map { self.edges[$0] }
                .filter { $0.target == hop.tie.target }
            return (direct + [hop.tie]).sorted { ($0.tie, $0.key) < ($1.tie, $1.key) }
        }
        if all.count == 2 {
            for edge in all[0] where edge.tie != .over {
                guard let other = all[1].first(where: { $0.key == edge.key && $0.tie != .over })
                else { continue }
                return [edge, other]
            }
        }
        return all.map { $0[0] }
    }
}
