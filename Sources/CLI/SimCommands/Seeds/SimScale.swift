import CommandKit
import EventLoop
import JSON
import Primitives
import Simulation

/// `atoll sim --scale RxN`: what a cluster of that size costs, step by step.
enum SimScale {
    static func run(_ size: ScaleStudy.Size, _ options: SimOptions, _ console: Console) -> Int32 {
        var steps: [JSONValue] = []
        var began = processorSeconds()
        let study = ScaleStudy(size)
        if !options.isJSON {
            console.print(self.row(["step", "took", "counted", "for", "messages", "bytes"]))
        }
        do throws(ScaleStudy.Failure) {
            try study.run { cost in
                steps.append(self.json(cost, seconds: processorSeconds() - began))
                began = processorSeconds()
                if !options.isJSON { console.print(self.rows(cost)) }
            }
        } catch {
            console.error(error.text)
            return ExitCode.failed
        }
        let (streams, record) = (study.streams, study.recordBytes)
        let before = ProcessUsage.heapBytes
        study.endProcesses()
        let freed = (before - ProcessUsage.heapBytes) / (size.regions * size.nodesPerRegion)
        // With another allocator, the freed memory is not measurable.
        let heap = freed > 0 ? freed : nil
        if options.isJSON {
            let whole: JSONValue = [
                "steps": .array(steps), "streams": .integer(streams.open),
                "streamsUsed": .integer(streams.used), "recordBytes": .integer(record),
                "heapBytesPerNode": heap.map { .integer($0) } ?? .null,
                "writes": .integer(size.writesPerSecond * ScaleStudy.writeSeconds),
            ]
            console.print(whole)
        } else {
            console.print(
                "\n\(self.text(streams.open)) streams, \(self.text(streams.used)) of them used; "
                    + "the table's record has \(self.text(record)) bytes; "
                    + (heap.map { "memory per node: \(self.text($0 / 1_000)) kB\n" }
                        ?? "memory per node is unknown\n")
            )
        }
        return ExitCode.success
    }

    private static func text(_ number: Int) -> String { DisplayFormat.grouped(max(0, number)) }

    private static func row(_ cells: [String]) -> String {
        let rest = zip(cells.dropFirst(), [11, 11, 13, 13, 16]).map { SimOutcome.rightAligned($0, $1) }
        return SimOutcome.leftAligned(cells[0], 9) + rest.joined() + "\n"
    }

    private static func rows(_ cost: ScaleStudy.Cost) -> String {
        let times = [cost.took, cost.counted].map { self.text(Int($0 / 1_000_000)) + " ms" }
        var head = [cost.step.rawValue] + times
        var rows = ""
        for purpose in MessageCount.Purpose.allCases where cost.sent[purpose].messages > 0 {
            let sum = cost.sent[purpose]
            rows += self.row(head + ["\(purpose)", self.text(sum.messages), self.text(sum.bytes)])
            head = ["", "", ""]
        }
        return rows.isEmpty ? self.row(head) : rows
    }

    private static func json(_ cost: ScaleStudy.Cost, seconds: Double) -> JSONValue {
        let sent: [JSONValue] = MessageCount.Purpose.allCases.map {
            [
                "for": .string("\($0)"), "messages": .integer(cost.sent[$0].messages),
                "bytes": .integer(cost.sent[$0].bytes),
            ]
        }
        return [
            "step": .string(cost.step.rawValue), "tookNanoseconds": .integer(cost.took),
            "countedNanoseconds": .integer(cost.counted),
            "processorNanoseconds": .integer(UInt64(seconds * 1e9)), "sent": .array(sent),
        ]
    }
}
