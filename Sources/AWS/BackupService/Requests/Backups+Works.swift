import AWSProtocols
import JSON
import Primitives

/// What the operations that begin or list works have in common.
extension Backups {
    /// Has the nodes make the table of the work that a call has added, and returns their answer.
    ///
    /// The work is saved first: a table that is being loaded is never without one. If they refuse,
    /// it has never been; if they are silent, it goes on without the call.
    mutating func makeTable(for call: BackupCall, at now: WallTime) throws(CallStep) -> JSONValue {
        guard let id = call.made, let question = self.works[id].flatMap(WorkQueue.question) else {
            throw .silence(call.region)
        }
        let answer = try call.answer(to: question)
        if answer?.errorName != nil {
            self.works.withdraw(id)
        } else {
            self.works.finish(id, answer, at: now)
        }
        guard let answer else { throw .silence(call.region) }
        return answer
    }

    func checkRoom(for kind: Work.Kind, _ call: BackupCall, _ limit: Int) throws(CallStep) {
        guard self.works.of(kind, in: call.region).count(where: { !$0.isEnded }) < limit else {
            throw .limit(limit, kind.rawValue)
        }
    }

    /// A work for a request that has a client token; `request` has its defaults filled in.
    mutating func newWork(
        _ kind: Work.Kind,
        of table: String,
        _ request: JSONValue,
        _ call: BackupCall,
        at now: WallTime
    ) throws(CallStep) -> Work {
        guard request.serialized().count <= BackupLimits.requestBytesMax else {
            throw .request("A request has \(BackupLimits.requestBytesMax) bytes at most here")
        }
        let id = self.newID(at: now)
        let path = kind == .bulk ? "bulk-operation" : "table/\(table)/\(kind)"
        let arn = ARN.of(path + "/" + ARN.label(id), in: call.region)
        var work = Work(id: id, kind: kind, region: call.region, table: table, arn: arn)
        work.fingerprint = Self.fingerprint(request)
        work.order["request"] = request
        work.description = request.adding(["ClientToken": .string(ResourceID(of: arn).text)])
        return work
    }

    private static func fingerprint(_ request: JSONValue) -> UInt64 {
        XXHash64.hash(request.canonical.serialized())
    }

    /// The work that an earlier request with the same client token has begun.
    func earlier(
        _ kind: Work.Kind,
        _ request: JSONValue,
        _ call: BackupCall,
        conflict: CallStep
    ) throws(CallStep) -> Work? {
        let work = self.works.of(kind, in: call.region).last {
            $0.description["ClientToken"] == request["ClientToken"]
                && call.beganAt < $0.startedAt.after(BackupLimits.tokenLife)
        }
        if let work, work.fingerprint != Self.fingerprint(request) { throw conflict }
        return work
    }

    func work(_ kind: Work.Kind, named member: String, _ call: BackupCall) -> Work? {
        self.works.of(kind, in: call.region).first { $0.arn == call.input.text(member) }
    }

    /// An answer with so many of the works that are meant, the latest first, and its `NextToken`.
    func page(
        _ member: String,
        of kind: Work.Kind,
        _ call: BackupCall,
        size: Int,
        summary: (Work) -> JSONValue?
    ) throws(CallStep) -> JSONValue {
        func token(_ work: Work) -> String {
            let mark = XXHash64.hash(Array(work.arn.utf8))
            return String(repeating: ARN.digits(mark, 16, radix: 16), count: 7)
        }
        var all = Array(self.works.of(kind, in: call.region).reversed())
        if kind == .export { all.sort { $0.arn > $1.arn } }
        if let given = call.input["NextToken"]?.string {
            guard let last = all.firstIndex(where: { token($0) == given }) else {
                throw .request("Provided nextToken is invalid: \(given)")
            }
            all.removeFirst(last + 1)
        }
        let meant = all.compactMap { work in summary(work).map { (work: work, summary: $0) } }
        var answer: JSONValue = [member: .array(meant.prefix(size).map(\.summary))]
        if meant.count > size { answer["NextToken"] = .string(token(meant[size - 1].work)) }
        return answer
    }

    /// What all descriptions have: the request, the times, the counts that are known, and why it
    /// has failed.
    func description(of work: Work, counts: String) -> JSONValue {
        let known = work.result ?? self.works.progress(of: work.id)?["counts"] ?? [:]
        var description = known.only(counts).adding(work.description)
        description["StartTime"] = .seconds(work.startedAt)
        description["EndTime"] = (work.result?["endTime"]?.time ?? work.endedAt).map {
            .seconds($0)
        }
        description["FailureCode"] = work.reason?["code"]
        description["FailureMessage"] = work.reason?["message"]
        return description
    }
}

extension Work {
    /// Of an export or an import.
    var status: JSONValue {
        !self.isEnded ? "IN_PROGRESS" : self.reason == nil ? "COMPLETED" : "FAILED"
    }
}
