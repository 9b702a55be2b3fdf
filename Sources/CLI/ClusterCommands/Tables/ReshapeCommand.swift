import ClusterReports
import CommandKit
import EventLoop
import Glibc
import HTTP
import JSON
import Primitives

/// `atoll partition split` and `merge`: begins one, and follows it to its end.
struct ReshapeCommand {
    let command: ParsedCommand
    let console: Console
    let client: ControlClient

    /// For so long nobody waits without progress: longer than the catalog does.
    private static let patience: Nanoseconds = .seconds(60)

    func run() throws(ClusterError) -> Int32 {
        let begun = try self.begin()
        let region = begun["region"]?.string ?? ""
        let heirs = begun["succession"]?.list("heirs") ?? []
        let table = try MainLoop.run { loop throws(ClusterError) in
            try await self.follow(.array(heirs), in: region, loop)
        }
        let done = table.list("history").first { $0.list("heirs") == heirs } ?? .null
        let partitions = table.list("partitions")
        let made = partitions.filter { heirs.contains($0["id"] ?? .null) }
        if self.command.has("--json") {
            self.console.print([
                "region": .string(region), "succession": done, "heirs": .array(made),
                "partitions": .integer(partitions.count),
            ])
            return ExitCode.done
        }
        let (began, ended) = (done["beganAtNs"]?.uint64 ?? 0, done["endedAtNs"]?.uint64 ?? 0)
        var text =
            "\(PartitionView.story(done)), in \(Figures.duration(ended - min(began, ended))) "
            + self.console.style.green("✓") + "\n"
        for heir in made {
            let items = heir["items"]?.int.map { Figures.count($0, "item") } ?? "no leader yet"
            text += "  partition \(heir["place"]?.numberText ?? "?"): \(items)\n"
        }
        self.show("")
        self.console.print(
            text + "\(PartitionView.name(table)) has "
                + "\(Figures.count(partitions.count, "partition")) in \(region)\n"
        )
        return ExitCode.done
    }

    private func begin() throws(ClusterError) -> JSONValue {
        var wish: JSONValue = ["table": .string(self.command.positionals[0])]
        for name in ["region", "index", "key", "at"] {
            if let value = self.command.value("--" + name) { wish[name] = .string(value) }
        }
        if let text = self.command.value("--partition") {
            guard let place = Int(text) else {
                throw ClusterError(
                    "--partition \(text) is not a number",
                    hint: "Use a number from atoll partitions; the first is 1."
                )
            }
            wish["partition"] = .integer(place)
        }
        while true {
            let page = "/v1/partitions/" + self.command.spec.verb
            let answer = try self.client.send("POST", page, wish)
            if answer.status == 200 { return answer.json }
            guard answer.status == 202 else {
                if self.command.has("--json") { self.console.print(answer.json) }
                throw ControlClient.error(answer.json, answer.status)
            }
            wish["id"] = answer.json["id"]
            self.show("finding the split point")
        }
    }

    /// - Returns: the table or index, once these heirs serve.
    @MainLoop private func follow(_ heirs: JSONValue, in region: String, _ loop: EventLoop)
        async throws(ClusterError) -> JSONValue
    {
        let name = self.command.positionals[0]
        let page = "/v1/partitions?table=\(PercentCoding.encoded(name))&region=\(region)"
        let hint = "See atoll status, and atoll partitions \(name)\(self.command.choice)"
        var (movedAt, shown) = (loop.now, JSONValue.null)
        while loop.now - movedAt < Self.patience {
            let tables = try self.client.ask("GET", page).list("tables")
            for table in tables {
                guard let ended = table.list("history").first(where: { $0["heirs"] == heirs })
                else { continue }
                if ended["phase"] == "done" { return table }
                self.show("")
                throw ClusterError(
                    "the operation was aborted; the partitions are unchanged",
                    hint: hint
                )
            }
            let underWay = tables.flatMap { $0.list("underWay") }.first { $0["heirs"] == heirs }
            if let underWay, underWay["bytesCopied"] != shown["bytesCopied"] { movedAt = loop.now }
            if let underWay {
                shown = underWay
                self.show(PartitionView.progress(underWay))
            }
            await loop.sleep(milliseconds: 100)
        }
        self.show("")
        throw ClusterError(
            "the operation is not making progress; it continues in the background",
            hint: hint
        )
    }

    /// On a terminal progress is one line that is written over.
    private func show(_ text: String) {
        guard !self.command.has("--json"), isatty(STDOUT_FILENO) == 1 else { return }
        self.console.print(
            "\r\u{1B}[K" + CellText.fitted(text, to: (self.console.style.width ?? 80) - 1)
        )
    }
}
