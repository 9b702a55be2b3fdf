/// Finds acts that would each have to come before the others.
///
/// They are the strongly connected components of the graph (Tarjan, *Depth-first search and linear
/// graph algorithms*, SIAM J. Comput. 1(2), 1972), found without recursion: histories are long.
struct CircleSearch {
    private let graph: ActGraph
    /// By node: when it was met, from one; zero: not yet.
    private var met: [UInt32]
    /// By node: the earliest on the way that it leads back to, or `off` when it is settled; while a
    /// circle is measured, the node from which it was met.
    private var back: [UInt32]
    /// By node: those of one group are looked at together.
    private var groups: [UInt32]
    private var groupCount: UInt32 = 0
    /// By node, while a circle is measured: the tie by which it was met.
    private var arrivals: [TieList.Edge] = []
    private(set) var steps = 0

    private static let off = UInt32.max

    init(_ graph: ActGraph) {
        self.graph = graph
        self.met = [UInt32](repeating: 0, count: graph.nodeCount)
        self.back = self.met
        self.groups = self.met
    }

    /// All components of more than one node, by ties of any kind.
    mutating func components() -> [[UInt32]] {
        self.components(among: Array(0..<UInt32(self.graph.nodeCount)), upTo: .over)
    }

    /// Components among some nodes, by ties that are as plain as `limit` or plainer.
    mutating func components(among nodes: [UInt32], upTo limit: Tie) -> [[UInt32]] {
        self.regroup(nodes)
        var found: [[UInt32]] = []
        var count: UInt32 = 0
        var way: [UInt32] = []
        var calls: [(node: UInt32, next: Int)] = []
        for root in nodes where self.met[Int(root)] == 0 {
            var entered: UInt32? = root
            while true {
                if let node = entered {
                    count += 1
                    self.met[Int(node)] = count
                    self.back[Int(node)] = count
                    way.append(node)
                    calls.append((node, self.graph.edges(from: Int(node)).lowerBound))
                }
                guard let call = calls.last else { break }
                entered = self.follow(call.node, &calls[calls.count - 1].next, limit)
                guard entered == nil else { continue }
                calls.removeLast()
                let node = Int(call.node)
                let earliest = self.back[node]
                if earliest == self.met[node] {
                    self.settle(call.node, &way, &found)
                } else if let parent = calls.last?.node {
                    self.back[Int(parent)] = min(self.back[Int(parent)], earliest)
                }
            }
        }
        return found
    }

    /// Puts nodes into a group of their own, none of them met.
    private mutating func regroup(_ nodes: [UInt32]) {
        self.groupCount += 1
        for node in nodes {
            self.groups[Int(node)] = self.groupCount
            self.met[Int(node)] = 0
        }
    }

    /// The next node to enter from this one; nil when all of its edges are done.
    private mutating func follow(_ node: UInt32, _ next: inout Int, _ limit: Tie) -> UInt32? {
        let end = self.graph.edges(from: Int(node)).upperBound
        while next < end {
            let edge = self.graph.edges[next]
            let target = Int(edge.target)
            next += 1
            self.steps += 1
            guard edge.tie <= limit, self.groups[target] == self.groupCount else { continue }
            if self.met[target] == 0 { return edge.target }
            guard self.back[target] != Self.off else { continue }
            self.back[Int(node)] = min(self.back[Int(node)], self.met[target])
        }
        return nil
    }

    /// Takes a whole component off the way.
    private mutating func settle(
        _ head: UInt32,
        _ way: inout [UInt32],
        _ found: inout [[UInt32]]
    ) {
        var start = way.count - 1
        while way[start] != head { start -= 1 }
        for node in way[start...] { self.back[Int(node)] = Self.off }
        if way.count - start > 1 { found.append(way[start...].sorted()) }
        way.removeSubrange(start...)
    }

    // MARK: The shortest

    /// An act of a circle, and its tie to the next.
    struct Hop {
        var act: Int
        var tie: TieList.Edge
    }

    /// The plainest ties by which some of a component's acts go round in a circle, and the shortest
    /// such circle.
    ///
    /// At most so many steps are taken after a first one is found.
    mutating func circle(in component: [UInt32], stepsMax: Int) -> [Hop] {
        for limit in [Tie.newer, .saw, .replaced] {
            let parts = self.components(among: component, upTo: limit)
            if let part = parts.min(by: { $0.count < $1.count }) {
                return self.shortest(in: part, upTo: limit, stepsMax)
            }
        }
        return self.shortest(in: component, upTo: .over, stepsMax)
    }

    private mutating func shortest(
        in component: [UInt32],
        upTo limit: Tie,
        _ stepsMax: Int
    ) -> [Hop] {
        self.regroup(component)
        if self.arrivals.isEmpty {
            let none = TieList.Edge(to: 0, .over, 0)
            self.arrivals = [TieList.Edge](repeating: none, count: self.graph.nodeCount)
        }
        var best: [Hop] = []
        let end = self.steps + stepsMax
        for start in component where Int(start) < self.graph.actCount {
            guard best.isEmpty || best.count > 2 && self.steps < end else { break }
            let lengthMax = best.isEmpty ? Int.max : best.count - 1
            if let circle = self.circle(from: start, upTo: limit, lengthMax) { best = circle }
        }
        return best
    }

    /// Breadth first.
    ///
    /// A moment on the way adds nothing to the length, nor do the versions of an item between two
    /// others: what is newer than the next one is newer, too.
    private mutating func circle(
        from start: UInt32,
        upTo limit: Tie,
        _ lengthMax: Int
    ) -> [Hop]? {
        let mark = start + 1
        self.met[Int(start)] = mark
        self.arrivals[Int(start)] = TieList.Edge(to: Int(start), .over, 0)
        var border = [start]
        var length = 1
        while !border.isEmpty, length <= lengthMax {
            var next: [UInt32] = []
            var index = 0
            while index < border.count {
                let node = border[index]
                index += 1
                for place in self.graph.edges(from: Int(node)) {
                    let edge = self.graph.edges[place]
                    let target = Int(edge.target)
                    self.steps += 1
                    guard edge.tie <= limit, self.groups[target] == self.groupCount else {
                        continue
                    }
                    let shorter = self.tie(past: node, edge)
                    let before = shorter == nil ? node : self.back[Int(node)]
                    let arrival = shorter ?? edge
                    if edge.target == start {
                        return before == start
                            ? self.way(from: start, to: node, edge)
                            : self.way(from: start, to: before, arrival)
                    }
                    guard self.met[target] != mark else { continue }
                    self.met[target] = mark
                    self.back[target] = before
                    self.arrivals[target] = arrival
                    if target < self.graph.actCount, shorter == nil {
                        next.append(edge.target)
                    } else {
                        border.append(edge.target)
                    }
                }
            }
            border = next
            length += 1
        }
        return nil
    }

    /// The tie between the node before this one and the next, where all is about one item.
    private func tie(past node: UInt32, _ edge: TieList.Edge) -> TieList.Edge? {
        let arrival = self.arrivals[Int(node)]
        guard arrival.key == edge.key else { return nil }
        if arrival.tie == .newer, edge.tie == .saw { return edge }
        let isOlder = arrival.tie == .newer || arrival.tie == .replaced
        return isOlder && edge.tie == .newer ? arrival.leading(to: Int(edge.target)) : nil
    }

    /// The acts by which the end was reached, which leads back to the start.
    private func way(from start: UInt32, to end: UInt32, _ last: TieList.Edge) -> [Hop] {
        var hops: [Hop] = []
        var node = end
        var tie = last
        while true {
            if Int(node) < self.graph.actCount {
                hops.append(Hop(act: Int(node), tie: tie))
                tie = self.arrivals[Int(node)]
            }
            guard node != start else { return hops.reversed() }
            node = self.back[Int(node)]
        }
    }
}
