import CommandKit
import ControlAPI
public import Dashboard
public import Telemetry

/// Tells a film how triggers stand, and when a function begins to hold up its shard.
public struct TriggerWatch {
    private struct Part: Hashable {
        var trigger: String
        var partition: UInt64
    }

    /// A function that has failed since then.
    private struct Hold {
        /// On the loop's clock.
        var since: UInt64
        /// Changes that were given up before.
        var abandoned: UInt64
    }

    private let regions: [String]
    private var taken: [Part: (rate: Rate, count: UInt64)] = [:]
    private var holds: [String: Hold] = [:]

    /// A call that failed once is tried again at once, and mostly works.
    private static let failuresMin = 2
    private static let errorMax = 200

    public init(_ film: Film) { self.regions = film.regions.map(\.name) }

    /// `now` is the loop's clock; events are as of now.
    public mutating func look(
        _ census: ChangeCensus,
        now: UInt64
    ) -> (figures: [Moment.Trigger], events: [FilmEvent]) {
        let heardAt = census.accounts.compactMap(\.heardAt).max() ?? now
        let (before, known) = (self.taken, census.triggers.sorted)
        self.taken = [:]
        var figures: [Moment.Trigger] = []
        var events: [FilmEvent] = []
        for trigger in known {
            let (id, definition) = (trigger.definition.id, trigger.definition)
            guard let region = self.regions.firstIndex(of: trigger.region) else { continue }
            var figure = Moment.Trigger(
                id,
                region: region,
                table: definition.table,
                function: Self.name(definition.function)
            )
            let isOver = definition.ended && trigger.oldestAge == nil
            figure.isEnabled = definition.enabled && !isOver
            if trigger.isWhole { figure.oldest = (trigger.oldestAge ?? 0) / 1_000 }
            if trigger.failures ?? 0 >= Self.failuresMin {
                figure.error = Self.text(trigger.lastError)
            }
            var rates: [UInt64?] = []
            for (partition, reader) in trigger.readers {
                let part = Part(trigger: id, partition: partition)
                let count = reader.taken
                // A new leader may know of fewer, and of how many of late it cannot tell.
                var rate = before[part].flatMap { $0.count <= count ? $0.rate : nil } ?? Rate()
                rates.append(rate.take(count, at: heardAt))
                self.taken[part] = (rate, count)
            }
            if trigger.isWhole, !rates.contains(nil) {
                figure.taken = rates.reduce(0) { $0 + ($1 ?? 0) }
            }
            figures.append(figure)
            if let event = self.event(figure, trigger, now: now) { events.append(event) }
        }
        self.holds = self.holds.filter { id, _ in known.contains { $0.definition.id == id } }
        return (figures, events)
    }

    /// What has begun or ended with this moment.
    private mutating func event(
        _ figure: Moment.Trigger,
        _ trigger: TriggerCensus.Trigger,
        now: UInt64
    ) -> FilmEvent? {
        guard figure.isEnabled else {
            self.holds[figure.id] = nil
            return nil
        }
        let abandoned = trigger.sum(\.abandoned) ?? 0
        guard let hold = self.holds[figure.id] else {
            guard let error = figure.error else { return nil }
            self.holds[figure.id] = Hold(since: now, abandoned: abandoned)
            return FilmEvent(
                at: 0,
                .trigger,
                "\(figure.name) is blocked in \(trigger.region): \(error)"
            )
        }
        // A new leader tries again, and has not failed yet: it is over when nothing waits any more
        // that waited then.
        let held = now - min(now, hold.since)
        guard figure.error == nil, let oldest = figure.oldest, oldest * 1_000 < held else {
            return nil
        }
        self.holds[figure.id] = nil
        let lost = abandoned - min(abandoned, hold.abandoned)
        let price = lost > 0 ? "; \(Figures.count(Int(lost), "change")) discarded" : ""
        return FilmEvent(
            at: 0,
            .heal,
            "\(figure.name) resumed in \(trigger.region) after \(Figures.duration(held))\(price)"
        )
    }

    /// The last part of an ARN, and an address without what all have.
    private static func name(_ function: String) -> String {
        if function.hasPrefix("arn:") {
            return String(function.split { $0 == ":" || $0 == "/" }.last ?? "")
        }
        return function.firstRange(of: "://").map { String(function[$0.upperBound...]) } ?? function
    }

    /// One line.
    private static func text(_ error: String?) -> String {
        let line = (error ?? "the function failed").split(whereSeparator: \.isNewline).joined(
            separator: " "
        )
        return line.count > Self.errorMax ? line.prefix(Self.errorMax) + "…" : line
    }
}
