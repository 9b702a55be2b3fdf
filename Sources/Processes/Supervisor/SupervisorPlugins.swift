public import CommandKit
public import ControlAPI
public import ControlServer
public import EventLoop

/// The code that the supervisor serves but cannot import, because its modules are above this one.
public struct SupervisorPlugins: Sendable {
    /// Converts the arguments after `atoll fault` to a request.
    public typealias FaultParser = @Sendable ([String]) throws(ClusterError) -> FaultRequest
    /// Adds the routes that play demos, which reach the cluster through its control port.
    public typealias DemoRouteAdder =
        @MainLoop @Sendable (
            _ router: inout Router, _ controlPort: UInt16, _ allowsRemote: Bool, _ loop: EventLoop
        ) -> Void

    let parseFault: FaultParser
    let addDemoRoutes: DemoRouteAdder

    public init(parseFault: @escaping FaultParser, addDemoRoutes: @escaping DemoRouteAdder) {
        (self.parseFault, self.addDemoRoutes) = (parseFault, addDemoRoutes)
    }
}
