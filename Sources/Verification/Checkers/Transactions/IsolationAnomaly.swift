/// The isolation anomaly that a dependency cycle represents.
///
/// The lettered names are Adya's (*Weak Consistency*, MIT 1999), as Elle uses them (Kingsbury &
/// Alvaro, VLDB 2020).
enum IsolationAnomaly {
    case lostUpdate, fracturedRead, writeCycle, circularFlow, readSkew, writeSkew, notStrict

    init(_ edges: [DependencyList.Edge]) {
        let replaced = edges.count { $0.kind == .readWrite }
        let isPair = edges.count == 2
        let isOneItem = isPair && edges[0].key == edges[1].key
        if edges.contains(where: { $0.kind == .realTime }) {
            self = .notStrict
        } else if replaced == 0 {
            self = edges.contains { $0.kind == .writeRead } ? .circularFlow : .writeCycle
        } else if isOneItem, !edges.contains(where: { $0.kind == .writeRead }) {
            self = .lostUpdate
        } else if isPair, replaced == 1 {
            self = .fracturedRead
        } else {
            self = replaced == 1 ? .readSkew : .writeSkew
        }
    }

    var text: String {
        switch self {
        case .lostUpdate: "lost update: one transaction overwrote another without seeing it"
        case .fracturedRead:
            "fractured read: one transaction saw only part of another"
        case .writeCycle:
            "write cycle (G0): transactions wrote different items in opposite orders"
        case .circularFlow:
            "circular information flow (G1c): transactions depend on each other's writes"
        case .readSkew:
            "read skew (G-single): a transaction read values that never existed together"
        case .writeSkew: "write skew (G2): each transaction read a value that another then replaced"
        case .notStrict:
            "not strictly serializable: every serial order contradicts real time"
        }
    }
}
