import Dashboard
import Primitives
import Simulation

/// The human-readable events of a simulated run.
struct ReplayEvents {
    let report: SimulationReport
    let conflicts: [TimelineEvent]
    let recording: RunRecording
    let names: [String]
    /// Elections that one node wins within this time share a line.
    private static let groupingWindow: Nanoseconds = .milliseconds(100)
    /// The maximum number of leadership events shown.
    private static let leadersMax = 500

    /// Returns all events in time order, so that they can simply be appended.
    func all(_ faults: [FaultBand], _ verdict: FailureExplanation?) -> [TimelineEvent] {
        var events = self.conflicts + self.events(of: faults)
        events += self.incidents
        events += self.leaders.prefix(Self.leadersMax)
        events.append(
            self.event(self.report.clientsBegan, .program, "clients start sending requests")
        )
        if let verdict {
            let time = Instant(nanoseconds: verdict.at)
            events.append(self.event(time, .check, verdict.steps.last?.text ?? ""))
        }
        return events.enumerated()
            .sorted { ($0.element.at, $0.offset) < ($1.element.at, $1.offset) }.map(\.element)
    }

    private func event(
        _ time: Instant,
        _ kind: TimelineEvent.Kind,
        _ text: String
    ) -> TimelineEvent {
        TimelineEvent(at: ReplayTime.microseconds(time.nanoseconds), kind, text)
    }

    private func events(of faults: [FaultBand]) -> [TimelineEvent] {
        faults.flatMap { fault in
            let text = "\(fault.id): \(fault.title)"
            let begin = TimelineEvent(at: fault.from, .fault, text, fault: fault.id)
            guard let to = fault.to, to != fault.from else { return [begin] }
            let healed = "\(fault.id) healed: \(fault.title)"
            return [begin, TimelineEvent(at: to, .heal, healed, fault: fault.id)]
        }
    }

    private var incidents: [TimelineEvent] {
        self.recording.incidents.compactMap { incident in
            let node = incident.node.map { self.names[$0] } ?? ""
            let text = incident.what.text(of: node)
            switch incident.what {
            case .leads: return nil
            case .starts, .dies: return self.event(incident.at, .node, text)
            case .note: return self.event(incident.at, .note, text)
            }
        }
    }

    /// The changes of leadership, without the initial elections.
    private var leaders: [TimelineEvent] {
        var found: [(at: Instant, node: Int, partitions: [UInt64])] = []
        for incident in self.recording.incidents where incident.at > self.report.clientsBegan {
            guard case .leads(let group, let term) = incident.what, group != 0, term > 1,
                let node = incident.node
            else { continue }
            let open = found.lastIndex {
                $0.node == node && $0.at + Self.groupingWindow >= incident.at
            }
            if let open {
                found[open].partitions.append(group)
            } else {
                found.append((incident.at, node, [group]))
            }
        }
        return found.map { at, node, partitions in
            let list = Set(partitions).sorted().map { "\($0)" }.joined(separator: ", ")
            let noun = partitions.count == 1 ? "partition" : "partitions"
            return self.event(at, .node, "\(self.names[node]) leads \(noun) \(list)")
        }
    }
}
