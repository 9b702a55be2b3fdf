import EventLoop
import NodeCore
import Primitives
import Topology
import Tracing

extension NodeHost {
    /// Creates the tracer, or returns nil if tracing is off.
    func makeTracer() -> NodeTracer? {
        guard let settings = self.options.traces else { return nil }
        return NodeTracer(
            settings,
            self.member,
            cluster: self.options.cluster,
            on: self.loop,
            topology: { [unowned self] in self.topology },
            mark: { [unowned self] mark, node in
                self.network.send(.trace(mark), to: node, sentAt: self.now)
            }
        )
    }
}
