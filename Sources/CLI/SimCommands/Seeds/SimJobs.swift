import CommandKit
import JSON

/// Seeds shared out among child processes; their results printed in the order of the seeds.
///
/// Child number n of J runs the seeds first + n, first + n + J, …, and ends each of its reports
/// with a record separator. A child that dies, as a broken invariant makes it, fails the seed that
/// it was at; with `--keep-going` another one goes on behind that seed.
struct SimJobs {
    let options: SimOptions
    let console: Console

    func run() -> Int32 {
        let count = Int(min(UInt64(self.options.jobs), self.options.last - self.options.first + 1))
        var children: [SimProcess] = []
        for number in 0..<count {
            let first = self.options.first + UInt64(number)
            guard let child = self.start(from: first, every: UInt64(count)) else {
                self.console.error("cannot start a process for --jobs")
                for index in children.indices { children[index].end() }
                return ExitCode.failed
            }
            children.append(child)
        }
        if !self.options.isJSON { self.console.print(SimOutcome.header + "\n") }
        var tally = SimTally()
        let total = self.options.last - self.options.first + 1
        while tally.runs < total {
            let turn = tally.runs % count
            if let record = children[turn].takeRecord() {
                self.console.print(record)
                tally.runs += 1
                if record.contains(Self.mark(.wrong, self.options)) { tally.wrong += 1 }
                if record.contains(Self.mark(.unknown, self.options)) { tally.unknown += 1 }
                if tally.wrong > 0, !self.options.keepsGoing { break }
                continue
            }
            if children[turn].isOpen {
                SimProcess.read(&children)
                continue
            }
            let seed = self.options.first + UInt64(tally.runs)
            children[turn].end()
            self.console.print(self.crashLines(seed, children[turn]))
            tally.runs += 1
            tally.wrong += 1
            guard self.options.keepsGoing else { break }
            let (next, isOverflow) = seed.addingReportingOverflow(UInt64(count))
            guard !isOverflow, next <= self.options.last else { continue }
            guard let child = self.start(from: next, every: UInt64(count)) else {
                self.console.error("cannot start a process for --jobs")
                break
            }
            children[turn] = child
        }
        for index in children.indices { children[index].end() }
        if !self.options.isJSON { self.console.print(tally.summary + "\n") }
        return tally.exitCode
    }

    /// What a record of this verdict contains, and no other does.
    private static func mark(_ verdict: SimVerdict, _ options: SimOptions) -> String {
        options.isJSON
            ? "\"verdict\": \"\(verdict.name)\"" : verdict == .wrong ? " FAIL\n" : " INCONCLUSIVE\n"
    }

    /// What is said of a seed whose process died.
    private func crashLines(_ seed: UInt64, _ child: SimProcess) -> String {
        if self.options.isJSON {
            let text = child.ending + (child.cause.map { ": " + $0 } ?? "")
            let object: JSONValue = [
                "seed": .integer(seed), "verdict": .string(SimVerdict.wrong.name),
                "failures": .array([.string(text)]),
            ]
            return object.pretty() + "\n"
        }
        return SimOutcome.left("seed \(seed)", 11) + child.ending + " FAIL\n"
            + (child.cause.map { "  " + $0 + "\n" } ?? "")
            + self.options.replayLines(seed).map { $0 + "\n" }.joined()
    }

    private func start(from seed: UInt64, every count: UInt64) -> SimProcess? {
        var words = self.options.words + ["--seeds", "\(seed)..\(self.options.last)"]
        words += ["--stride", "\(count)", "--worker"]
        if self.options.keepsGoing { words.append("--keep-going") }
        return SimProcess(words)
    }
}
