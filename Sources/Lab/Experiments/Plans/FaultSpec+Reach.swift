import ControlAPI
import Topology

/// How far each kind of fault reaches into an experiment's application.
///
/// The switches have no default, so a new kind does not compile until it is classified.
extension FaultSpec {
    /// Returns why no client of the experiment can meet the fault, and what to change.
    func unreachableReason(in topology: Topology, hasServices: Bool) -> String? {
        switch self {
        case .emptyDNS:
            guard topology.routing == nil, !hasServices else { return nil }
            return "empty-dns cannot reach clients that call a region's port directly; add "
                + "global-endpoint: on (to the topology, if you name one), or run the "
                + "application as services"
        case .partition(let cut):
            guard cut.servicesOnly, !hasServices else { return nil }
            return "--services-only cuts nothing, because the experiment has no services; add "
                + "services, or omit the option"
        // These act on the nodes or the endpoints that every request uses.
        case .kill, .restart, .freeze, .slow, .clock, .disk, .endpoint, .regionDown: return nil
        // Any program can create a table and send requests, so only the run shows their reach.
        case .request, .pauseReplication, .denyReplication, .pauseIndex, .pauseStream: return nil
        }
    }

    /// Returns a sentence about the part of the fault that does not reach the user's programs.
    func scopeNote(in topology: Topology, hasServices: Bool) -> String? {
        switch self {
        case .endpoint(let outage), .regionDown(let outage):
            guard outage.connectTimeout else { return nil }
            return "--connect-timeout affects only the region's own port; the endpoints that "
                + "Atoll gives to programs and services still accept connections."
        case .slow(let link):
            guard hasServices, link.jitterUs > 0 || link.lossPpm > 0 || link.bandwidth > 0 else {
                return nil
            }
            return "Jitter, loss and bandwidth limits affect the nodes' traffic, but not the "
                + "services' calls to other regions."
        case .clock:
            return hasServices ? "A clock fault skews the nodes, but not the services." : nil
        case .emptyDNS:
            guard hasServices else { return nil }
            let start =
                topology.routing == nil ? "at once" : "once the global endpoint's ttl has passed"
            return "Under empty-dns, the services' new connections fail \(start), and their open "
                + "ones keep working."
        case .kill, .restart, .freeze, .partition, .disk, .request, .pauseReplication,
            .denyReplication, .pauseIndex, .pauseStream:
            return nil
        }
    }
}
