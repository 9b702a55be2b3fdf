import History

/// Judges each key as a register: in each region, or in all together if its table is strong.
///
/// Operations of one region are judged together. A key that several regions write is judged where
/// apply lines tell when the others' writes landed; elsewhere it is counted as not judged. A region
/// that left the table and came back is judged for each of its lives.
struct LinearizabilityCheck {
    private let file: CaseFile
    private let plan: CheckPlan
    private var builder: RegisterBuilder
    private var lives: Lives
    private var result: CheckResult
    private var chained = 0
    private var searched = 0
    private var foreign = 0
    private var undecided = 0
    private var operations = 0
    private var firstUnknown: String?

    init(_ check: Check, _ file: CaseFile, _ plan: CheckPlan) {
        self.result = CheckResult(check)
        self.file = file
        self.plan = plan
        self.builder = RegisterBuilder(file)
        self.lives = Lives(file)
    }

    mutating func run() -> CheckResult {
        var rows: [UInt32] = []
        for key in 0..<self.file.keyCount {
            if self.result.check == .acrossRegions {
                guard self.plan.takesAllForStrong || self.file.isStrong(key) else { continue }
                let life = Life(partition: nil, rows: Array(self.file.operations[key]))
                self.judge(key, nil, life, isForeign: false)
                continue
            }
            // What holds in all regions together holds in each.
            if self.file.isStrong(key) { continue }
            let (regions, writers) = self.regions(of: key)
            for region in regions {
                rows.removeAll(keepingCapacity: true)
                for row in self.file.operations[key]
                where self.file.operation(row).region == region { rows.append(row) }
                let isForeign = writers.contains { $0 != region }
                for life in self.lives.divide(key, in: region, rows) {
                    self.judge(key, region, life, isForeign: isForeign)
                }
            }
        }
        self.result.judged = self.chained + self.searched
        self.result.figures = [
            Figure("operations", self.operations),
            Figure("by chains", self.chained),
            Figure("by search", self.searched),
            Figure("not judged, written elsewhere", self.foreign),
            Figure("undecided", self.undecided),
        ]
        if let firstUnknown, self.result.verdict.isValid {
            self.result.verdict = .unknown(firstUnknown)
        }
        return self.result
    }

    /// The regions that were asked about a key, and those that may have written it.
    private func regions(of key: Int) -> (asked: [RegionRank], wrote: [RegionRank]) {
        var asked: [RegionRank] = []
        var wrote: [RegionRank] = []
        for row in self.file.operations[key] {
            let operation = self.file.operation(row)
            if !asked.contains(operation.region) { asked.append(operation.region) }
            if operation.mayHaveWritten, !wrote.contains(operation.region) {
                wrote.append(operation.region)
            }
        }
        for row in self.file.applied[key] {
            let region = self.file.decision(row).stamp.region
            if !wrote.contains(region) { wrote.append(region) }
        }
        return (asked.sorted(), wrote)
    }

    private mutating func judge(_ key: Int, _ region: RegionRank?, _ life: Life, isForeign: Bool) {
        do throws(RegisterProblem) {
            try self.builder.build(key: key, region: region, life, isForeign: isForeign)
        } catch {
            switch error {
            case .foreign: self.foreign += 1
            case .unknown(let why): self.undecide(key, region, why)
            case .contradiction(let counterexample):
                self.chained += 1
                self.operations += life.rows.count
                self.violate(key, region, counterexample)
            }
            return
        }
        guard !self.builder.register.steps.isEmpty else { return }
        self.operations += life.rows.count
        var chains = ChainCheck(self.file, self.builder)
        switch chains.run() {
        case .valid: self.chained += 1
        case .invalid(let counterexample):
            self.chained += 1
            self.violate(key, region, counterexample)
        case .open: self.search(key, region)
        }
    }

    private mutating func search(_ key: Int, _ region: RegionRank?) {
        let steps = self.builder.register.steps
        // The order of the region's log nearly always is one, and is found at once.
        let byLog = self.builder.stepsByLog
        var guided = OrderSearch(byLog)
        // Even then each step is taken once, past all earlier ones that may never have happened.
        let oneWalk = byLog.count * (8 + 2 * byLog.count { !$0.isRequired })
        let configurations = 50_000 + 4 * byLog.count
        if guided.run(stepsMax: 100_000 + oneWalk, configurationsMax: configurations) == .valid {
            self.searched += 1
            return
        }
        var search = OrderSearch(steps)
        let answer = search.run(
            stepsMax: self.plan.stepsMax,
            configurationsMax: self.plan.configurationsMax
        )
        switch answer {
        case .valid: self.searched += 1
        case .unknown(let why): self.undecide(key, region, why)
        case .invalid:
            self.searched += 1
            // Counterexamples are costly here, and one is enough.
            guard !self.result.verdict.isInvalid else {
                self.result.violations += 1
                return
            }
            var shrinking = Shrinking(steps, self.plan)
            shrinking.run()
            var lines = shrinking.steps.map { self.file.text($0) }
            if shrinking.isCut { lines.insert("(earlier operations do not matter)", at: 0) }
            let summary = "these operations are not linearizable"
            self.violate(key, region, Counterexample(summary, lines))
        }
    }

    private mutating func undecide(_ key: Int, _ region: RegionRank?, _ why: String) {
        self.undecided += 1
        self.firstUnknown = self.firstUnknown ?? "\(self.place(key, region)): \(why)"
    }

    private mutating func violate(_ key: Int, _ region: RegionRank?, _ found: Counterexample) {
        self.result.violate("\(self.place(key, region)): \(found.summary)", found.lines)
    }

    private func place(_ key: Int, _ region: RegionRank?) -> String {
        self.file.text(key) + (region.map { " in \(self.file.names.display(region: $0))" } ?? "")
    }
}
