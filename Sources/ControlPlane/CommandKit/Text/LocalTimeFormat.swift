import EventLoop
import OperatingSystem
import Primitives

/// Formats wall-clock times in the user's time zone.
public enum LocalTimeFormat {
    /// `12:03:04.857`, or with the date when that is not the day of `now`.
    ///
    /// - Parameters:
    ///   - nanoseconds: since 1970, UTC.
    ///   - now: likewise.
    ///   - offset: of the time zone, in seconds; nil for that of this process.
    /// - Returns: the time, for a table of such.
    public static func localTime(
        _ nanoseconds: UInt64,
        now: UInt64 = LocalTimeFormat.now,
        offset: Int? = nil
    ) -> String {
        let parts = [nanoseconds, now].map { time in
            let shift = Int64(offset ?? self.timeZoneOffset(at: time)) * 1_000_000_000
            let local = WallTime(nanoseconds: UInt64(clamping: Int64(clamping: time) + shift))
            return TimestampFormat.formatStreamLabel(local).split(separator: "T").map(String.init)
        }
        let (shown, today) = (parts[0], parts[1])
        return shown[0] == today[0] ? shown[1] : shown.joined(separator: " ")
    }

    /// `2026-12-22-120304`, for names of files.
    public static func fileNameTimestamp(_ nanoseconds: UInt64) -> String {
        let text = self.localTime(nanoseconds, now: 0).prefix { $0 != "." }
        return text.filter { $0 != ":" }.split(separator: " ").joined(separator: "-")
    }

    public static var now: UInt64 { readClock(CLOCK_REALTIME) }

    private static func timeZoneOffset(at nanoseconds: UInt64) -> Int {
        var (time, parts) = (time_t(nanoseconds / 1_000_000_000), tm())
        localtime_r(&time, &parts)
        return parts.tm_gmtoff
    }
}
