public import EventLoop
import Glibc
import TLS

/// A gateway as a process of its own: serves until it is told to stop.
public enum GatewayProcess {
    /// - Throws: when a port cannot be had.
    public static func run(
        _ configuration: GatewayConfiguration,
        recorder: (EventLoop) throws(LoopError) -> (any TrafficRecorder)?,
        door: (EventLoop) throws(LoopError) -> (any Door)?,
        diesWithParent: Bool
    ) throws(GatewayError) {
        raiseFileDescriptorLimit()
        let book: HostBook?
        do throws(TLSError) {
            book = configuration.hosts.isEmpty ? nil : try HostsKey.book(of: configuration.hosts)
        } catch {
            throw .malformed(error.message)
        }
        do throws(LoopError) {
            let loop = try EventLoop()
            loop.hostBook = book
            if diesWithParent { try loop.dieWithParent { loop.stop() } }
            try loop.onSignal(SIGTERM) { loop.stop() }
            try loop.onSignal(SIGINT) { loop.stop() }
            let gateway = Gateway(
                configuration,
                recorder: try recorder(loop),
                door: try door(loop),
                on: loop
            )
            try gateway.start()
            loop.run()
            gateway.stop()
        } catch {
            throw .cannotListen(error.description)
        }
    }
}
