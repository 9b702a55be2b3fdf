import History

/// Pages each of which begins where the one before ended.
struct Walk {
    /// In the order of the walk.
    var pages: [Int]
    /// It began at the beginning and came to the end.
    var isWhole: Bool
    /// It is one segment of a parallel scan.
    var isSegment: Bool
    /// Positions in the order of events.
    var begins: UInt32
    var ends: UInt32

    /// Several walks as one: the segments of a parallel scan.
    init(joining walks: [Walk]) {
        self.pages = walks.flatMap(\.pages)
        self.isWhole = walks.allSatisfy(\.isWhole)
        self.isSegment = false
        self.begins = walks.map(\.begins).min() ?? 0
        self.ends = walks.map(\.ends).max() ?? 0
    }

    init(_ pages: [Int], isWhole: Bool, _ log: PageLog) {
        self.pages = pages
        self.isWhole = isWhole
        self.isSegment = log.pages[pages[0]].request.segment != nil
        self.begins = pages.map { log.pages[$0].asked }.min() ?? 0
        self.ends = pages.map { log.pages[$0].answered }.max() ?? 0
    }
}

extension PageRequest {
    /// What pages of one walk have in common: not who asked for each, when, and where it begins.
    var walk: PageRequest {
        var walk = self
        (walk.id, walk.client, walk.time) = (0, 0, 0)
        (walk.order, walk.limit, walk.after) = (TextName(0), nil, nil)
        return walk
    }

    /// What is asked for, in whatever way, wherever, and whoever asks.
    var question: PageRequest {
        var question = self.walk
        question.order = self.order
        (question.region, question.segment) = (0, nil)
        (question.isPartial, question.isBackward, question.isConsistent) = (false, false, false)
        return question
    }
}

/// Finds the walks in a log of pages.
///
/// A page that begins where an earlier one of the same query ended goes on with it, whoever asked:
/// where pages begin and end are places in one order, so nothing lies in both, or between them.
struct WalkFinder {
    private(set) var walks: [Walk] = []
    /// By page: the one before it.
    private(set) var former: [Int?]

    init(_ log: PageLog) {
        self.former = [Int?](repeating: nil, count: log.pages.count)
        var moments: [(rank: UInt32, page: Int, isEnd: Bool)] = []
        for (number, page) in log.pages.enumerated() where page.isThere {
            moments.append((page.asked, number, false))
            moments.append((page.answered, number, true))
        }
        moments.sort { $0.rank < $1.rank }
        // By the request that would go on behind it.
        var ends: [PageRequest: Int] = [:]
        var isFollowed = [Bool](repeating: false, count: log.pages.count)
        for moment in moments {
            let page = log.pages[moment.page]
            var query = page.request.walk
            query.after = moment.isEnd ? page.last : page.request.after
            guard query.after != nil else { continue }
            if moment.isEnd {
                ends[query] = moment.page
            } else if let before = ends[query] {
                self.former[moment.page] = before
                isFollowed[before] = true
            }
        }
        for (number, page) in log.pages.enumerated() where page.isThere && !isFollowed[number] {
            var pages: [Int] = []
            var next: Int? = number
            while let page = next {
                pages.append(page)
                next = self.former[page]
            }
            pages.reverse()
            let isFirst = log.pages[pages[0]].request.after == nil
            self.walks.append(Walk(pages, isWhole: isFirst && page.last == nil, log))
        }
        self.joinSegments(log)
    }

    /// Adds a walk for all segments of a scan, once each has been read.
    private mutating func joinSegments(_ log: PageLog) {
        var found: [PageRequest: [UInt64: Walk]] = [:]
        for walk in self.walks where walk.isWhole {
            var query = log.pages[walk.pages[0]].request.walk
            guard let segment = query.segment else { continue }
            query.segment = ScanPart(0, of: segment.count)
            found[query, default: [:]][segment.number] = walk
            guard let all = found[query], all.count == segment.count else { continue }
            self.walks.append(Walk(joining: all.sorted { $0.key < $1.key }.map(\.value)))
            found[query] = nil
        }
    }
}
