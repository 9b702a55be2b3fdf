import Dashboard

/// The thing that keys act on.
public enum Selection: Equatable, Sendable {
    case region(Int), node(Int), way(Int)
    case fault(String)

    /// Its name, for people.
    func name(in film: FilmCopy) -> String {
        switch self {
        case .region(let region): return film.regions[region].name
        case .node(let node): return film.nodes[node].name
        case .way(let way):
            let (from, to) = film.ways[way]
            return "\(film.regions[from].name) ⇄ \(film.regions[to].name)"
        case .fault(let id): return id
        }
    }

    /// Whether a film has such a thing.
    func exists(in film: FilmCopy) -> Bool {
        switch self {
        case .region(let region): film.regions.indices.contains(region)
        case .node(let node): film.nodes.indices.contains(node)
        case .way(let way): film.ways.indices.contains(way)
        case .fault(let id): film.inForce.contains { $0.id == id }
        }
    }

    /// The latest fault that touches it, which "heal" then means.
    func fault(in film: FilmCopy) -> FaultBand? {
        film.inForce.last { fault in
            switch self {
            case .region(let region): return fault.regions.contains(region)
            case .node(let node): return fault.nodes.contains(node)
            case .way(let way):
                let (from, to) = film.ways[way]
                return fault.regions.contains(from) && fault.regions.contains(to)
            case .fault(let id): return fault.id == id
            }
        }
    }
}

extension FilmCopy {
    /// The oldest first.
    var inForce: [FaultBand] { self.faults.filter { $0.to == nil } }

    func nodes(of region: Int) -> [Int] {
        self.nodes.indices.filter { self.nodes[$0].region == region }
    }
}
