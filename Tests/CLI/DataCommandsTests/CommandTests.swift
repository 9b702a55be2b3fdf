import ClusterCommands
import CommandKit
import ControlAPI
import DataCommands
import JSON
import Testing

@Suite("Commands") struct CommandTests {
    @Test("every example is one of its own command") func examples() throws {
        let parser = ArgumentParser(commands: DataTransferCommands.all)
        for spec in DataTransferCommands.all {
            #expect(!spec.examples.isEmpty)
            for example in spec.examples {
                let words = example.line.split(separator: "\"").enumerated().flatMap {
                    place,
                    part in
                    place.isMultiple(of: 2) ? part.split(separator: " ") : [part]
                }
                guard case .run(let command) = try parser.parse(words.dropFirst().map(String.init))
                else {
                    Issue.record("\(example.line) only prints help")
                    continue
                }
                #expect(command.spec.name == spec.name)
            }
        }
    }

    @Test("the backup list shows retention limits, job errors and unknown values")
    func list() throws {
        var list = BackupList { $0.limitBytes = 4_000_000 }
        list.windows = [
            .init {
                ($0.table, $0.days, $0.limitedBy, $0.bytes) = ("full", 35, "bytes", 3_900_000)
            },
            .init { ($0.table, $0.latestNs, $0.trouble) = ("far", 1_000_000_000, "r is silent") },
            .init { ($0.table, $0.region, $0.days) = ("new", "r", 1) },
        ]
        let failure = BackupList.Failure {
            ($0.code, $0.message) = ("Damaged", "a checksum is wrong")
        }
        let progress: JSONValue = ["items": 70, "bytes": 25, "total": 100]
        list.jobs = [
            .init { ($0.kind, $0.status, $0.failure) = ("restore", "failed", failure) },
            .init { ($0.status, $0.attempts, $0.progress) = ("running", 2, progress) },
        ]
        let shown = BackupsView(list, .plain).text
            .split(separator: " ").joined(separator: " ")
        for part in [
            "3.9 MB less than 35 days: backup-limit is 4.0 MB\n", "new r not yet ? ? ? 1 day\n",
            "failed: a checksum is wrong (Damaged)\n", "70 items, 25 %, attempt 2\n",
            " or later ? ? r is silent\n",
        ] {
            #expect(shown.contains(part), "\(shown)")
        }
    }
}
