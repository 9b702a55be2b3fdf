import ClusterFiles
import ClusterProcesses
import CommandKit
import EventLoop
import OperatingSystem

/// Starts `atoll up` again in a session of its own and waits until it serves.
enum DetachedLauncher {
    static func launch(
        options: SupervisorOptions,
        console: Console
    ) throws(ClusterError) -> Int32 {
        let directory = ClusterDirectory(cluster: options.cluster)
        do throws(FileError) {
            try Files.createPrivateDirectory(directory.path)
            try Files.write([], to: directory.supervisorLog)
        } catch {
            throw ClusterError(error)
        }
        let log = open(directory.supervisorLog, O_WRONLY | O_APPEND | O_CLOEXEC)
        defer { close(log) }
        let child = ChildProcess.Command(
            options.program,
            options.start.detachedArguments,
            output: log,
            shared: options.lock.file
        )
        let state = try MainLoop.run { loop in
            await self.spawnAndAwaitReady(child, directory: directory, loop: loop)
        }
        let text = (try? Files.read(directory.supervisorLog)) ?? []
        let output = String(decoding: text, as: UTF8.self)
        guard state != nil else {
            // A full disk prevents the child from logging its error.
            if output.isEmpty, !Files.write([0x0A], to: log) {
                let path = directory.supervisorLog
                throw ClusterError(FileError("write", path))
            }
            throw ClusterError.failedStart(output, log: directory.supervisorLog)
        }
        console.print(output)
        return ExitCode.success
    }

    /// Returns the new supervisor's state once it is ready, or nil if it exits first.
    @MainLoop private static func spawnAndAwaitReady(
        _ command: ChildProcess.Command,
        directory: ClusterDirectory,
        loop: EventLoop
    ) async -> ClusterState? {
        // An interrupted start must not leave a cluster running unnoticed, so the signal handlers
        // are installed before the spawn.
        var isWanted = true
        var child: ChildProcess?
        for number in InheritedProcessState.stopSignals {
            _ = try? loop.onSignal(number) {
                isWanted = false
                try? child?.kill(SIGTERM)
            }
        }
        var hasEnded = false
        child = try? loop.spawn(command, onExit: { _, _ in hasEnded = true })
        guard let pid = child?.pid else { return nil }
        while !hasEnded {
            if isWanted, let state = ClusterState.read(from: directory), state.localPID == pid,
                state.phase == .ready
            {
                return state
            }
            await loop.sleep(milliseconds: 20)
        }
        return nil
    }
}
