import CommandKit
import Experiments
import JSON
import RunReports

/// Stores the results of another executor, and returns them instead of running a request again.
final class StoringExecutor: RunExecutor {
    private struct Record: Codable {
        /// The set's own state covers the values that these withhold.
        var arguments: [String]
        var notes: [String]
        var hadNeighbors: Bool
    }

    private let base: any RunExecutor
    private let options: RunSetOptions
    private let progress: RunSetProgress
    private let didStore: () -> Void

    init(
        _ base: any RunExecutor,
        options: RunSetOptions,
        progress: RunSetProgress,
        didStore: @escaping () -> Void
    ) {
        (self.base, self.options) = (base, options)
        (self.progress, self.didStore) = (progress, didStore)
    }

    var isInterrupted: Bool { self.base.isInterrupted }
    var jobs: Int { self.base.jobs }

    func run(_ requests: [RunRequest], onResult: (RunResult) -> Void) throws(ClusterError)
        -> [RunResult]
    {
        var results: [String: RunResult] = [:]
        for result in requests.compactMap(self.load) {
            results[result.key] = result
            self.progress.finished += 1
            onResult(result)
        }
        let missing = requests.filter { results[$0.key] == nil }
        if !missing.isEmpty {
            let fresh = try self.base.run(missing) { result in
                if let request = missing.first(where: { $0.key == result.key }) {
                    self.store(result, of: request)
                }
                self.progress.finished += 1
                self.progress.clearStatus()
                onResult(result)
            }
            for result in fresh { results[result.key] = result }
        }
        return requests.compactMap { results[$0.key] }
    }

    private func load(_ request: RunRequest) -> RunResult? {
        let path = self.options.runDirectory(forKey: request.key)
        guard let record: Record = try? RunDirectory.readJSON(at: path + "/result.json").decoded(),
            record.arguments == request.shownArguments,
            let report = try? RunDirectory.readReport(in: path)
        else { return nil }
        var result = RunResult(key: request.key, directory: path, report: report)
        (result.notes, result.hadNeighbors) = (record.notes, record.hadNeighbors)
        return result
    }

    private func store(_ result: RunResult, of request: RunRequest) {
        guard let report = result.report, !report.isInterrupted else { return }
        let record = Record(
            arguments: request.shownArguments,
            notes: result.notes,
            hadNeighbors: result.hadNeighbors
        )
        do throws(FileError) {
            let bytes = JSONValue(encoding: record).serialized()
            try Files.write(bytes, to: result.directory + "/result.json")
        } catch {
            self.progress.log("cannot save the result of \(result.key): \(error.description)")
        }
        self.didStore()
    }
}
