import CommandKit
import ExperimentMetrics
import RunReports

/// The parts of a report that list unreplicated and lost writes.
extension RunRecord {
    func addWrites(to report: inout RunReport, phases: [ExperimentPhase]) {
        let affected = self.measures.lostAndLateWrites(detailedMax: Self.listedMax)
        var writes = RunReport.AffectedWrites()
        for write in affected {
            switch write.outcome {
            case .late: writes.late += 1
            case .overwritten: writes.overwritten += 1
            case .vanished: writes.vanished += 1
            case .abandoned: writes.abandoned += 1
            }
        }
        writes.isCut = affected.count > Self.listedMax
        writes.listed = affected.prefix(Self.listedMax).map { self.makeWrite($0, phases: phases) }
        report.writes = writes
        let causes = self.measures.lossCauses()
        report.causes = RunReport.LossCause.list(causes)
        report.causeCount = causes.count
        for index in report.causes.indices {
            report.causes[index].sample = causes[index].sample.map(self.makeSample)
        }
    }

    private func makeSample(_ sample: WriteLossCause.Sample) -> RunReport.LossCause.Sample {
        .init {
            $0.key = sample.key
            $0.region = sample.loser.region
            $0.at = sample.loser.acknowledgedAt.map(self.reportTime)
            $0.timestamp = "\(sample.loser.timestamp)"
            $0.winningRegion = sample.winner?.region
            $0.winnerAt = sample.winner?.acknowledgedAt.map(self.reportTime)
            $0.winningTimestamp = sample.winner.map { "\($0.timestamp)" }
        }
    }

    private func makeWrite(_ write: LostOrLateWrite, phases: [ExperimentPhase])
        -> RunReport.AffectedWrite
    {
        let phase = write.lostAt.flatMap { time in
            phases.last { $0.span.from <= time } ?? phases.first
        }
        let (outcome, detail) = self.describeOutcome(of: write)
        return RunReport.AffectedWrite {
            $0.table = write.table
            $0.key = write.key
            $0.write = Self.displayName(ofWrite: write.write)
            $0.region = write.region
            $0.at = self.reportTime(write.acknowledgedAt)
            $0.outcome = outcome
            $0.detail = detail
            $0.value = write.value
            $0.winningValue = write.winningValue
            $0.service = write.caller
            $0.winningService = write.winningCaller
            $0.phase = phase?.name
        }
    }

    private func describeOutcome(of write: LostOrLateWrite) -> (
        RunReport.AffectedWrite.Outcome, String
    ) {
        switch write.outcome {
        case .late(let region, let time?):
            (.late, "reached \(region) after \(DisplayFormat.duration(time))")
        case .late(let region, nil): (.late, "had not reached \(region) at the end")
        case .overwritten(let winner?, let region):
            (.overwritten, "by concurrent \(Self.displayName(ofWrite: winner)) in \(region)")
        case .overwritten(nil, let region): (.overwritten, "by a concurrent write in \(region)")
        case .vanished where self.measures.observation.lostRegions.contains(write.region):
            (.vanished, "not replicated before \(write.region) was lost")
        case .vanished: (.vanished, "missing in every region, and not overwritten")
        case .abandoned(let table):
            (.abandoned, "missing from \(table), the table that clients switched to")
        }
    }

    /// Returns a write's display name, using its number in the history if it has no name.
    private static func displayName(ofWrite write: String) -> String {
        write.hasPrefix("operation-") ? "write \(write.dropFirst("operation-".count))" : write
    }
}
