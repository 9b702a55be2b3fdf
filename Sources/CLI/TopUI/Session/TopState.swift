import ControlAPI
import Dashboard
public import JSON

/// What keys and the cluster make of the view; what it asks of the world comes out as orders.
public struct TopState: Sendable {
    public enum Order: Equatable, Sendable {
        case leave
        case redraw
        /// A request to the control API, whose answer belongs to a deed.
        case ask(method: String, target: String, body: JSONValue, deed: Int)
    }

    private(set) public var screen: TopScreen
    /// Deeds get numbers, since answers may come late.
    private var deedNumber = 0

    public init(_ screen: TopScreen) { self.screen = screen }

    // MARK: What happens around it

    public mutating func resized(to size: ScreenSize) { self.screen.size = size }

    /// Microseconds since the newest moment came.
    public mutating func timePassed(sinceNews time: UInt64) {
        // What has ended grows no older.
        guard self.screen.contact != .ended else { return }
        self.screen.now = (self.screen.film.last?.at ?? 0) + time
        if let deed = self.screen.deed, deed.state != .asked,
            self.screen.now > deed.askedAt + Self.deedShown
        {
            self.screen.deed = nil
        }
    }

    /// Microseconds.
    private static let deedShown: UInt64 = 30_000_000

    public mutating func contactChanged(to contact: TopScreen.Contact) {
        self.screen.contact = contact
    }

    /// Takes in what a live film sent; false when that is not understood.
    public mutating func received(_ name: String, _ json: JSONValue) -> Bool {
        let began = self.screen.film.beganAtMilliseconds
        guard self.screen.film.take(name, json) else { return false }
        // Another start of the cluster knows nothing of it, and counts from anew.
        if self.screen.film.beganAtMilliseconds != began { self.screen.deed = nil }
        // A fault that healed is no longer there to be selected.
        if !self.screen.selection.exists(in: self.screen.film) { self.selectAgain() }
        return true
    }

    public mutating func answered(_ deed: Int, _ status: Int, _ json: JSONValue) {
        guard deed == self.deedNumber else { return }
        self.screen.deed?.end(status, json)
    }

    public mutating func failed(_ deed: Int, _ reason: String) {
        guard deed == self.deedNumber else { return }
        self.screen.deed?.state = .refused(reason)
    }

    // MARK: Keys

    public mutating func pressed(_ key: Key) -> Order? {
        switch key {
        case .interrupt: return .leave
        case .escape:
            guard self.screen.page == .help else { return .leave }
            self.screen.page = .cluster
        case .redraw: return .redraw
        case .character("q"): return .leave
        case .character("?"): self.screen.page = self.screen.page == .help ? .cluster : .help
        case .character(let character): return self.act(on: character)
        case .up: self.move(by: -1)
        case .down: self.move(by: 1)
        case .pageUp: self.move(by: -10)
        case .pageDown: self.move(by: 10)
        case .left: self.moveAside(by: -1)
        case .right: self.moveAside(by: 1)
        case .tab: self.nextList(by: 1)
        case .backTab: self.nextList(by: -1)
        }
        return nil
    }

    private mutating func act(on character: Character) -> Order? {
        let (film, selection) = (self.screen.film, self.screen.selection)
        // What a key would break must be in sight.
        guard self.screen.page == .cluster else {
            self.screen.page = .cluster
            return nil
        }
        guard self.screen.isLargeEnough else { return nil }
        guard self.screen.contact == .live, selection.exists(in: film) else {
            return self.refuse(String(character), "the cluster is not responding")
        }
        let name = selection.name(in: film)
        switch character {
        case "H": return self.ask("heal all", SupervisorAPI.heal, HealRequest())
        case "h":
            guard let fault = selection.fault(in: film) else {
                return self.refuse("heal \(name)", "no active fault affects it")
            }
            return self.ask("heal \(fault.id)", SupervisorAPI.heal, .init { $0.id = fault.id })
        default:
            guard let key = FaultKey(rawValue: character) else {
                return self.refuse(String(character), "no such key; ? shows all")
            }
            guard let spec = key.request(for: selection, in: film) else {
                return self.refuse("\(key.word) \(name)", "not available for this selection")
            }
            return self.ask("\(key.word) \(name)", SupervisorAPI.injectFault, FaultRequest(spec))
        }
    }

    private mutating func ask<Request, Response>(
        _ text: String,
        _ route: Route<Request, Response>,
        _ request: Request
    ) -> Order? {
        // A key that is held down asks once.
        if let deed = self.screen.deed, deed.state == .asked, deed.text == text { return nil }
        self.deedNumber += 1
        self.screen.deed = Deed(text: text, askedAt: self.screen.now)
        let body = JSONValue(encoding: request)
        return .ask(
            method: route.method.name,
            target: route.path,
            body: body,
            deed: self.deedNumber
        )
    }

    private mutating func refuse(_ text: String, _ reason: String) -> Order? {
        self.deedNumber += 1
        self.screen.deed = Deed(text: text, askedAt: self.screen.now, state: .refused(reason))
        return nil
    }

    // MARK: Selection

    /// The lists as they stand on the screen, from above.
    private var lists: [[Selection]] {
        let film = self.screen.film
        return [
            film.regions.indices.map { .region($0) },
            self.screen.shownWays.map { .way($0) },
            film.inForce.map { .fault($0.id) },
        ].filter { !$0.isEmpty }
    }

    /// The line on which the selection stands; a node stands on its region's.
    private var line: Selection {
        guard case .node(let node) = self.screen.selection else { return self.screen.selection }
        return .region(self.screen.film.nodes[node].region)
    }

    private mutating func move(by step: Int) {
        let all = self.lists.flatMap { $0 }
        guard let place = all.firstIndex(of: self.line) else { return self.selectAgain() }
        self.screen.selection = all[max(0, min(place + step, all.count - 1))]
    }

    private mutating func nextList(by step: Int) {
        let lists = self.lists
        guard let place = lists.firstIndex(where: { $0.contains(self.line) }) else {
            return self.selectAgain()
        }
        self.screen.selection = lists[(place + step + lists.count) % lists.count][0]
    }

    /// From a region to its nodes, and back.
    private mutating func moveAside(by step: Int) {
        guard case .region(let region) = self.line else { return }
        let places = [self.line] + self.screen.film.nodes(of: region).map { Selection.node($0) }
        guard let place = places.firstIndex(of: self.screen.selection) else { return }
        self.screen.selection = places[max(0, min(place + step, places.count - 1))]
    }

    private mutating func selectAgain() {
        self.screen.selection = self.lists.first?.first ?? .region(0)
    }
}
