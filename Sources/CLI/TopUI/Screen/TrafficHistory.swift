import Dashboard

/// The requests of a region that were answered over the last minutes, as parts of the most there
/// ever were in that time.
enum TrafficHistory {
    /// From 0 to 7, the latest last; nil where nothing is known.
    static func bars(of region: Int, in film: FilmCopy, width: Int) -> [Int?] {
        let step = LagHistory.step(width: width) * 1_000_000
        let last = (film.last?.at ?? 0) / step
        var most = [UInt64?](repeating: nil, count: width)
        for moment in film.moments.reversed() {
            let place = width - 1 - Int(last - moment.at / step)
            guard place >= 0 else { break }
            let figures = moment.regions[region]
            guard let reads = figures.reads, let writes = figures.writes else { continue }
            most[place] = max(most[place] ?? 0, reads + writes)
        }
        guard let top = most.compactMap({ $0 }).max(), top > 0 else {
            return most.map { $0.map { _ in 0 } }
        }
        return most.map { $0.map { Int($0 * 7 / top) } }
    }
}
