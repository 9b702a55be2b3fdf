public import CommandKit
public import EventLoop
public import Primitives

/// Finds out which ports of a cluster somebody else has, and gives those time who are just going.
@MainLoop public struct PortCheck {
    public struct Taken: Equatable, Sendable {
        public var port: UInt16
        /// What the cluster wants it for, and who has it.
        public var text: String
    }

    private let loop: EventLoop
    private let isGoing: (UInt16) -> Bool

    /// What a killed supervisor leaves ends by itself within this time, but for what is stuck.
    public static let patience: Nanoseconds = .seconds(3)

    /// - Parameters:
    ///   - loop: the supervisor's loop.
    ///   - isGoing: whether a port's holder is about to end.
    public init(on loop: EventLoop, isGoing: @escaping (UInt16) -> Bool = PortCheck.isLeft) {
        self.loop = loop
        self.isGoing = isGoing
    }

    /// Whoever cannot be found may have ended since; and processes of a cluster end without their
    /// supervisor.
    public nonisolated static func isLeft(_ port: UInt16) -> Bool {
        guard let holder = portHolder(port) else { return true }
        guard holder.command.contains(" --die-with-parent") else { return false }
        return ProcessTable.parent(of: holder.pid).map { Neighbours.cluster(of: $0) == nil } ?? true
    }

    /// Every port that is not free, once nobody is about to leave one.
    public func taken(
        _ ports: [(port: UInt16, purpose: String)],
        at address: ListenAddress = .loopback
    ) async -> [Taken] {
        let deadline = self.loop.now + Self.patience
        while true {
            let taken = ports.compactMap { self.find($0.port, address, $0.purpose) }
            guard self.loop.now < deadline, taken.contains(where: { self.isGoing($0.port) }) else {
                return taken
            }
            await self.loop.sleep(milliseconds: 50)
        }
    }

    private func find(_ port: UInt16, _ address: ListenAddress, _ purpose: String) -> Taken? {
        do throws(LoopError) {
            try self.loop.listen(port: port, at: address) { $0.abort() }.close()
            return nil
        } catch {
            return Taken(port: port, text: "\(purpose): \(error.description)")
        }
    }
}
