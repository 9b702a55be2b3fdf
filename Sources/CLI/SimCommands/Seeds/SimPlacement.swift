import CommandKit
import JSON

/// `atoll sim --placement NODES`: compares the hash ring with theory.
enum SimPlacement {
    static func run(nodes: Int, _ options: SimOptions, _ console: Console) -> Int32 {
        let study = PlacementStudy(nodes: nodes)
        if options.isJSON {
            console.print(self.json(study, nodes: nodes))
            return ExitCode.success
        }
        func percent(_ millionths: Int) -> String {
            SimOutcome.decimal(Double(millionths) / 10_000, 1) + " %"
        }
        func row(_ name: String, _ cells: [String]) -> String {
            SimOutcome.leftAligned(name, 16) + cells.map { SimOutcome.rightAligned($0, 10) }.joined() + "\n"
        }
        console.print(
            "\(nodes) nodes in three zones hold \(study.replicas) replicas, "
                + "\(study.least) to \(study.most) each: deviation "
                + "\(percent(study.deviation)) (theory: "
                + "\(percent(study.deviationInTheory)))\n\n"
        )
        console.print(row("change", ["moves", "ideal", "needless"]))
        for change in study.changes {
            console.print(
                row(change.name, [change.moves, change.ideal, change.needless].map { "\($0)" })
            )
        }
        return ExitCode.success
    }

    private static func json(_ study: PlacementStudy, nodes: Int) -> JSONValue {
        [
            "nodes": .integer(nodes), "replicas": .integer(study.replicas),
            "least": .integer(study.least), "most": .integer(study.most),
            "deviationPpm": .integer(study.deviation),
            "deviationInTheoryPpm": .integer(study.deviationInTheory),
            "changes": .array(
                study.changes.map {
                    [
                        "name": .string($0.name), "moves": .integer($0.moves),
                        "ideal": .integer($0.ideal), "needless": .integer($0.needless),
                    ]
                }
            ),
        ]
    }
}
