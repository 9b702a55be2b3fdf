public import ControlAPI
public import JSON

extension TimelineSample {
    /// The generated clients of one region.
    public struct Clients: Codable, Equatable, Sendable {
        /// The name of their home region.
        public var region: String
        /// The name of the region that receives their requests; nil if unknown.
        public var servedBy: String?

        public init(region: String, servedBy: String?) {
            (self.region, self.servedBy) = (region, servedBy)
        }
    }
}

/// The result of an outage in words, which the commands, `atoll top` and the dashboard all show.
///
/// It is only for display. Programs read the ``OutageResult`` from which it is made.
public struct OutageSummary: Codable, Equatable, Sendable {
    public enum Tone: String, JSONEnum { case plain, unknown, bad }

    public struct Figure: Codable, Equatable, Sendable {
        public var label: String
        /// The value with its unit, a bound such as `≥ 2.0 s`, or `unknown`.
        public var text: String
        /// The reason why the value is not exact, or else its meaning.
        public var note: String
        public var tone: Tone

        public init(label: String, text: String, note: String, tone: Tone) {
            (self.label, self.text, self.note, self.tone) = (label, text, note, tone)
        }
    }

    public var number: Int
    public var state: OutageResult.State
    /// The state and the length, such as `ongoing, as of 12.0 s`.
    public var progress = ""
    /// The faults and crashes.
    public var cause = ""
    public var figures: [Figure] = []
    /// Sentences about the clients' moves, in time order.
    public var moves: [String] = []
    /// Sentences about the partitions that lost their leaders; the first one sums them up.
    public var elections: [String] = []
    public var notes: [String] = []

    public init(number: Int, state: OutageResult.State) {
        (self.number, self.state) = (number, state)
    }
}
