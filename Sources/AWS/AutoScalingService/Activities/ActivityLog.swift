import HTTP
import Primitives

/// The activities of a region: those under way, one for a target at most, and the last that ended.
struct ActivityLog: Sendable {
    private(set) var open: [Activity] = []
    /// In the order in which they ended.
    private(set) var ended: [Activity] = []
    /// Those that have ended since somebody asked.
    private var news: [Activity] = []
    /// Counts what has happened.
    private(set) var revision = 0

    static let endedMax = 1_000

    /// The latest first.
    var all: [Activity] { (self.ended + self.open).sorted { $0.serial > $1.serial } }

    func open(_ key: ScalingKey) -> Activity? { self.open.first { $0.key == key } }

    /// Takes one that was saved, or that begins.
    mutating func add(_ activity: Activity) {
        if activity.isOpen { self.open.append(activity) } else { self.keep(activity) }
        self.revision += 1
    }

    /// UpdateTable was taken.
    mutating func accept(_ id: String) {
        guard let place = self.open.firstIndex(where: { $0.id == id }),
            let change = self.open[place].change
        else { return }
        self.open[place].status = .inProgress
        self.open[place].message =
            "Successfully set \(Activity.goal(self.open[place].key, change.to)). "
            + "Waiting for change to be fulfilled by dynamodb."
        self.revision += 1
    }

    /// Ends an activity, which may have been open.
    ///
    /// An alarm calls every minute: what fails again for the same reason is not told again.
    mutating func end(
        _ activity: Activity,
        _ status: Activity.Status,
        _ message: String?,
        at time: WallTime
    ) {
        if let place = self.open.firstIndex(where: { $0.id == activity.id }) {
            self.open.remove(at: place)
            self.revision += 1
        }
        var activity = activity
        activity.status = status
        activity.message = message
        activity.endedAt = time
        if status == .failed, activity.isOfPolicy,
            let last = self.ended.last(where: { $0.key == activity.key }), last.status == .failed,
            last.notScaled == activity.notScaled, Self.reason(last) == Self.reason(activity)
        {
            return
        }
        self.add(activity)
        guard activity.notScaled == nil, self.news.count < Self.endedMax else { return }
        self.news.append(activity)
    }

    /// The message without its first sentence, which names the units.
    private static func reason(_ activity: Activity) -> Substring? {
        activity.message?.drop { $0 != "." }
    }

    private mutating func keep(_ activity: Activity) {
        self.ended.append(activity)
        if self.ended.count > Self.endedMax { self.ended.removeFirst() }
    }

    mutating func takeNews() -> [Activity] {
        defer { self.news = [] }
        return self.news
    }
}
