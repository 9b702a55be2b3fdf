import CommandKit
import ControlAPI
import FaultModel
import JSON
import LabKit
import Primitives
import Topology
import UserText
import YAML

extension DemoScriptReader {
    private static let faultKinds: [FaultSpec.Kind] = [
        .partition, .regionDown, .kill, .freeze, .slow, .clock, .endpoint, .request, .pauseIndex,
        .pauseStream,
    ]

    mutating func readFault(_ node: YAMLNode) -> DemoScript.Fault? {
        guard let text = self.readText(node, of: "fault", max: 200) else { return nil }
        let problem: String
        do {
            let fault = try self.parseFault(text)
            if let name = fault.unsimulatedPart { self.realParts.append((node.line, name)) }
            // A real region cannot list all of its pending changes while one of its nodes fails.
            if fault.isOnNodes, self.script.hasDeliveries {
                self.simulatedParts.append((node.line, "a fault on a node without replication"))
            }
            _ = fault.request.mappingTableNames {
                if $0 != DemoScript.Table.forLoad.name { self.requireTable($0, line: node.line) }
                return $0
            }
            return fault
        } catch let error as UsageError {
            problem = "\(error.message). \(error.hint)"
        } catch let error as ClusterError {
            problem = "\(error.message). \(error.hint)"
        } catch let error as FaultError {
            problem = "\(error.message). \(error.hint)"
        } catch {
            preconditionFailure("no other error is thrown: \(error)")
        }
        self.reportError(line: node.line, TextEscaper.escapeForTerminal(problem, max: 400))
        return nil
    }

    private static func parseCommand(_ text: String) throws -> ParsedCommand {
        let kinds = self.faultKinds.map(\.rawValue)
        let words = text.split(separator: " ").map(String.init)
        guard kinds.contains(words[0]),
            case .run(let command) = try ArgumentParser(commands: FaultLineParser.commands).parse(
                ["fault"] + words
            )
        else {
            throw UsageError(
                "a demo cannot inject this fault",
                hint: "Use one of \(kinds.joined(separator: ", "))."
            )
        }
        if let option = ["--for", "--every", "--wipe", "--one-way", "--services-only"].first(
            where: command.hasOption
        ) {
            throw UsageError(
                "a demo's faults have no \(option)",
                hint: "Remove it. A fault lasts until the step heal: all."
            )
        }
        return command
    }

    private func parseFault(_ text: String) throws -> DemoScript.Fault {
        let command = try Self.parseCommand(text)
        let (request, regions) = (
            try FaultLineParser.makeRequest(from: command), self.script.regions
        )
        let topology = self.script.topologyWithSpares
        let effects = try Fault(request.spec, FaultTargetResolver(topology))
        var fault = DemoScript.Fault(text: text, request: request)
        // A fault on a whole region names it first, or in --region. Any other names its nodes.
        let sides = request.spec.targets.filter { $0 != "rest" }
        let named =
            sides.first ?? command.positional(at: 0).flatMap { regions.contains($0) ? $0 : nil }
        let node = named.flatMap { topology.nodes(matching: $0)?.first }.map(topology.node)
        fault.region =
            node.map { Int($0.region.rank) }
            ?? command.optionValue("--region").flatMap(regions.firstIndex) ?? 0
        fault.isOnNodes = !sides.allSatisfy(regions.contains)
        guard !fault.isOnNodes || self.script.cluster.nodes > 1 else {
            throw UsageError(
                "with one node in each region, a demo's faults act on regions",
                hint: "Name one, such as \(regions[0]), or add nodes: 3 to the file."
            )
        }
        guard !fault.isOnNodes else { return fault }
        let others = regions.indices.filter { $0 != fault.region }
        switch request.spec {
        case .partition:
            fault.cutOff = sides.count == 1 ? others : others.filter { sides.contains(regions[$0]) }
        case .regionDown(let outage): fault.isDown = !["errors", "slow"].contains(outage.shape)
        default: fault.isDown = effects.stopsProcesses
        }
        if fault.isDown { fault.cutOff = others }
        return fault
    }
}

extension DemoScript.Fault {
    /// Whether the fault holds back the changes for an index or a stream.
    var pausesWithinRegion: Bool { [.pauseIndex, .pauseStream].contains(self.request.kind) }

    /// Names what a simulated demo lacks for this fault.
    fileprivate var unsimulatedPart: String? {
        switch self.request.spec {
        case .partition, .kill, .freeze, .clock: nil
        case .slow(let link):
            link.jitterUs + link.lossPpm + link.bandwidth > 0 ? "slow link but by --latency" : nil
        case .regionDown(let outage):
            [nil, "dead", "silent"].contains(outage.shape) ? nil : "shape but dead and silent"
        default: "fault \(self.request.kind.rawValue)"
        }
    }
}

extension FaultRequest {
    /// Replaces each name of a table.
    func mappingTableNames(_ replace: (String) -> String) -> FaultRequest {
        let json = JSONValue(encoding: self).mappingStrings {
            .string(["table", "tables"].contains($0) ? replace($1) : $1)
        }
        guard let request: FaultRequest = try? json.decoded() else {
            preconditionFailure("a fault decodes from its own encoding")
        }
        return request
    }
}
