import CommandKit
public import EventLoop
public import Primitives
public import RunReports
import ServiceRouting

/// One customer whose calls the caller orders, and sends to copies of its own choice.
public struct JourneyCustomer: Sendable {
    public struct Response: Sendable {
        /// The method, the path and the start of the body.
        public var request: String
        /// Nil without a response.
        public var status: Int?
        public var location: String?
        public var body: [UInt8] = []
        /// The start of the body, without withheld values.
        public var excerpt = ""
        /// Why the response fails the step, if it does.
        public var problem: String?
        public var isTimedOut = false
    }

    private let steps: [JourneyStep]
    private var session: JourneySession
    /// The values of `{n}`, `{uuid}` and `{shared}`, by name.
    public let builtInValues: [String: String]

    private static let shownBodyLengthMax = 40

    public init(_ settings: JourneySettings, number: Int, shared: Int) {
        self.steps = settings.allSteps
        self.session = JourneySession(number: number, shared: shared)
        self.builtInValues = self.session.values
    }

    /// Takes the values that another customer has saved, but not its cookies.
    public mutating func adoptValues(of other: JourneyCustomer) {
        self.session.values.merge(other.session.values) { $1 }
    }

    /// Returns the path of a step; nil if the customer lacks a value that the step needs.
    public func target(ofStep index: Int) -> String? {
        let step = self.steps[index]
        let isComplete = step.placeholders.allSatisfy { self.session.values[$0] != nil }
        return isComplete ? step.target(in: self.session) : nil
    }

    /// Makes a step's call once, and keeps its cookies and saved values.
    @MainLoop public mutating func call(
        step index: Int,
        port: UInt16,
        timeout: Nanoseconds,
        on loop: EventLoop
    ) async -> Response {
        var step = self.steps[index]
        step.timeout = timeout
        let sent = step.body.expand(self.session.values, as: step.bodyEncoding)
        let body = step.excerpt(of: Array(sent.utf8), in: self.session)
        let (call, result) = await step.exchange(port: port, session: &self.session, on: loop)
        var response = Response(request: call.request, status: call.status, problem: call.problem)
        if !body.isEmpty {
            let isLong = body.count > Self.shownBodyLengthMax
            response.request += " " + body.prefix(Self.shownBodyLengthMax) + (isLong ? "…" : "")
        }
        switch result {
        case .success(let received):
            response.location = received.values(ofHeader: "location").first
            (response.body, response.excerpt) = (received.body, call.body)
        case .failure(.timedOut): response.isTimedOut = true
        case .failure, nil: break
        }
        return response
    }
}

extension JourneySettings {
    /// The settings of one step that matter to the order of calls.
    public struct StepOutline: Sendable {
        public var name: String
        /// Whether HTTP defines the method as read-only.
        public var isSafe: Bool
        public var savesValues, isRechecked, hasRetries: Bool
        public var pause, timeout: Nanoseconds
        /// Zero for `fresh`, or the duration of `recheck`.
        public var stalenessMax: Nanoseconds?
        public var ignored, unordered: [String]
    }

    /// The steps of the journey, and then those of the others.
    public var outline: [StepOutline] {
        let names = self.stepNames + self.others.flatMap { $0.steps.map(\.name) }
        return zip(self.allSteps, names).map { step, name in
            StepOutline(
                name: name,
                isSafe: ["GET", "HEAD", "OPTIONS"].contains(step.method),
                savesValues: !step.saves.isEmpty,
                isRechecked: step.isRechecked,
                hasRetries: step.retries > 0,
                pause: step.pause,
                timeout: step.timeout,
                stalenessMax: step.stalenessMax,
                ignored: step.ignored,
                unordered: step.unordered
            )
        }
    }

    /// The others, whose steps are indexes of ``outline``.
    public var otherProfiles: [JourneyProfile.Other] {
        var end = self.steps.count
        return self.others.map { other in
            end += other.steps.count
            return JourneyProfile.Other(
                name: other.name,
                steps: end - other.steps.count..<end,
                earliestPosition: other.earliestPosition
            )
        }
    }
}
