public import CommandKit
public import EventLoop
public import Primitives

/// Finds the cluster ports that are in use, waiting briefly for exiting processes.
@MainLoop public struct PortConflictChecker {
    public struct Conflict: Equatable, Sendable {
        public var port: UInt16
        /// The port's purpose and its current holder.
        public var text: String
    }

    private let loop: EventLoop
    private let isHolderExiting: (UInt16) -> Bool

    /// The time within which a killed supervisor's children exit, unless they are stuck.
    public static let timeout: Nanoseconds = .seconds(3)

    /// Creates a check; `isHolderExiting` returns whether a port's holder is about to exit.
    public init(
        on loop: EventLoop,
        isHolderExiting: @escaping (UInt16) -> Bool = PortConflictChecker.isPortOwnerOrphaned
    ) {
        self.loop = loop
        self.isHolderExiting = isHolderExiting
    }

    /// Whether a port's holder has vanished, or has lost its supervisor and will exit.
    public nonisolated static func isPortOwnerOrphaned(_ port: UInt16) -> Bool {
        guard let holder = findListeningProcess(port: port) else { return true }
        guard holder.command.contains(" --die-with-parent") else { return false }
        return ProcessTable.parent(of: holder.pid).map {
            LocalClusterDiscovery.findCluster(of: $0) == nil
        } ?? true
    }

    /// Returns the ports that are still in use after waiting for exiting holders.
    public func findConflicts(
        _ ports: [(port: UInt16, purpose: String)],
        at address: ListenAddress = .loopback
    ) async -> [Conflict] {
        let deadline = self.loop.now + Self.timeout
        while true {
            let taken = ports.compactMap {
                self.probePort($0.port, at: address, purpose: $0.purpose)
            }
            guard self.loop.now < deadline, taken.contains(where: { self.isHolderExiting($0.port) })
            else {
                return taken
            }
            await self.loop.sleep(milliseconds: 50)
        }
    }

    private func probePort(_ port: UInt16, at address: ListenAddress, purpose: String) -> Conflict?
    {
        do throws(LoopError) {
            try self.loop.listen(port: port, at: address) { $0.abort() }.close()
            return nil
        } catch {
            return Conflict(port: port, text: "\(purpose): \(error.description)")
        }
    }
}
