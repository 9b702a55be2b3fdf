/// What a circle of acts is called, by the ties that make it.
///
/// The names with letters are those of Adya (*Weak Consistency*, MIT 1999), as Elle uses them
/// (Kingsbury & Alvaro, VLDB 2020).
enum Anomaly {
    case lostUpdate, fracturedRead, writeCycle, circularFlow, readSkew, writeSkew, notStrict

    init(_ ties: [TieList.Edge]) {
        let replaced = ties.count { $0.tie == .replaced }
        let isPair = ties.count == 2
        let isOneItem = isPair && ties[0].key == ties[1].key
        if ties.contains(where: { $0.tie == .over }) {
            self = .notStrict
        } else if replaced == 0 {
            self = ties.contains { $0.tie == .saw } ? .circularFlow : .writeCycle
        } else if isOneItem, !ties.contains(where: { $0.tie == .saw }) {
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
