public import ControlAPI

/// How the copies of a cluster's data stand, put together from what its nodes say.
///
/// Each group of a region must be spoken for by a leader who answers. Of any other the nodes are
/// asked what they know of it, since silence may mean an election, a node that hangs or lost disks.
public struct CopyReport: Sendable {
    private let members: [(node: String, region: String)]
    private var answers: [String: NodeAPI.Copies] = [:]
    /// By node, what it knows of each group whose leader is in doubt.
    private var accounts: [String: [UInt64: NodeAPI.Copies.Account]] = [:]
    /// The nodes that are dead and whose disks were erased: what they had is gone, whoever asks.
    public var erased: Set<String> = []

    /// - Parameter members: every node with its region, in the topology's order.
    public init(members: [(node: String, region: String)]) { self.members = members }

    /// Takes in what a node answered; a later answer of it may add accounts of groups.
    public mutating func take(_ copies: NodeAPI.Copies, of node: String) {
        guard self.members.contains(where: { $0.node == node }) else { return }
        if self.answers[node] == nil { self.answers[node] = copies }
        for account in copies.accounts ?? [] {
            self.accounts[node, default: [:]][account.id] = account
        }
    }

    public var regions: [String] {
        var regions: [String] = []
        for member in self.members where !regions.contains(member.region) {
            regions.append(member.region)
        }
        return regions
    }

    /// The nodes of a region that answered, as `us-east-1-a:2` with their incarnations.
    func lives(in regions: Set<String>) -> [String] {
        self.members.filter { regions.contains($0.region) }.compactMap { member in
            self.answers[member.node].map { "\(member.node):\($0.incarnation)" }
        }
    }

    private func answers(in region: String) -> [NodeAPI.Copies] {
        self.members.filter { $0.region == region }.compactMap { self.answers[$0.node] }
    }

    /// Whether it is known of every node of a region what it has.
    private func isHeard(_ region: String) -> Bool {
        self.members.allSatisfy {
            $0.region != region || self.answers[$0.node] != nil || self.erased.contains($0.node)
        }
    }

    /// What a node holds of what is placed on it; nil when it does not answer.
    public func filling(of node: String) -> RebuildProgress? {
        guard let own = self.answers[node],
            let region = self.members.first(where: { $0.node == node })?.region
        else { return nil }
        var filling = RebuildProgress()
        var sealed = 0
        for answer in self.answers(in: region) {
            guard let refill = answer.refills.last(where: { $0.node == node }) else { continue }
            filling.placed = max(filling.placed, refill.placed)
            sealed += refill.sealed
            filling.bytes += refill.bytes
            guard refill.incarnation == own.incarnation else {
                // The leader has not noticed yet that these copies went with the disk.
                filling.refilling += refill.whole + refill.refilling
                continue
            }
            filling.whole += refill.whole
            filling.refilling += refill.refilling
            filling.bytesWhole += refill.bytesWhole
        }
        filling.placed += sealed
        return filling
    }

    // MARK: Groups without a leader

    /// The groups of a region that nobody who answers leads, by the latest catalog there.
    public func unled(in region: String) -> [UInt64] {
        guard
            let latest = self.answers(in: region).max(by: { $0.catalogVersion < $1.catalogVersion })
        else {
            // Nobody is left who could name more than the catalog.
            return self.isHeard(region) ? [0] : []
        }
        // A leader's lease outlasts the disks of its majority, but it will commit nothing more.
        var led: Set<UInt64> = []
        for (node, home) in self.members where home == region {
            for id in self.answers[node]?.led ?? []
            where self.accounts[node]?[id].map(self.mayBeLed) ?? true {
                led.insert(id)
            }
        }
        return latest.groups.filter { !led.contains($0) }
    }

    /// The groups of a region that cannot serve writes.
    ///
    /// Unlike ``unled(in:)``, this leaves out a leader that has its majority but no lease.
    public func unavailable(in region: String) -> [UInt64] {
        let nodes = self.members.filter { $0.region == region }.map(\.node)
        return self.unled(in: region).filter { id in
            let followed = nodes.compactMap { self.accounts[$0]?[id]?.leader }
            return !followed.contains { leader in
                guard let own = self.accounts[leader]?[id], own.held, own.leader == nil else {
                    return false
                }
                let hasMajority = followed.count { $0 == leader } + 1 > own.voters.count / 2
                return hasMajority && self.mayBeLed(own)
                    && !self.leaderless(id, in: region).isToBeTold
            }
        }
    }

    /// The groups of a region whose accounts are needed: the unled, and all while a disk is lost.
    public func doubted(in region: String) -> [UInt64] {
        let lacksDisk = self.members.contains {
            $0.region == region
                && (self.erased.contains($0.node) || self.answers[$0.node]?.incarnation == 0)
        }
        return self.unled(in: region) + (lacksDisk ? self.answers(in: region).flatMap(\.led) : [])
    }

    private func mayBeLed(_ account: NodeAPI.Copies.Account) -> Bool {
        !account.held || self.chance(by: account).spare >= 0
    }

    /// The voters that went with their disks, and how many more a majority could do without.
    private func chance(by account: NodeAPI.Copies.Account) -> (spare: Int, lost: [String]) {
        let lost = account.voters.filter { voter in
            self.answers[voter.node].map { $0.incarnation != voter.incarnation }
                ?? self.erased.contains(voter.node)
        }
        let needed = account.voters.count / 2 + 1
        return (account.voters.count - lost.count - needed, lost.map(\.node))
    }

    public var leaderless: [LeaderlessGroup] {
        self.regions.flatMap { region in
            self.unled(in: region).map { self.leaderless($0, in: region) }
        }
    }

    private func leaderless(_ id: UInt64, in region: String) -> LeaderlessGroup {
        let nodes = self.members.filter { $0.region == region }.map(\.node)
        let accounts = nodes.compactMap { self.accounts[$0]?[id] }
        let held = accounts.filter(\.held)
        var group = LeaderlessGroup(
            region: region,
            id: id,
            name: accounts.first?.name ?? (id == 0 ? "the catalog" : "\(id)"),
            members: accounts.first?.voters.map(\.node) ?? []
        )
        // Whoever knew a leader last knows best.
        group.silentMilliseconds = held.compactMap(\.silentMs).min()
        group.isFollowed = held.contains { account in
            account.leader.map { self.answers[$0] == nil } ?? false
        }
        guard !held.isEmpty else {
            if self.isHeard(region) {
                group.isLost = true
                group.lostDisks = group.members.isEmpty ? nodes : group.members
            }
            return group
        }
        // A copy may not know the latest members: the most hopeful account counts.
        let best = held.map(self.chance).max { $0.spare < $1.spare }!
        group.isLost = best.spare < 0
        group.lostDisks = best.lost.sorted()
        return group
    }

    /// Whether a region can never serve again: its catalog is lost.
    public func isDead(_ region: String) -> Bool {
        self.isHeard(region) && self.unled(in: region).contains(0)
            && self.leaderless(0, in: region).isLost
    }

    // MARK: Disks that may be lost

    /// What would be lost with the disks of these nodes, by answers to a question for just that.
    public func losses(without nodes: [String]) -> DiskLosses {
        var losses = DiskLosses()
        let concerned = Set(self.members.filter { nodes.contains($0.node) }.map(\.region))
        for region in self.regions where concerned.contains(region) {
            let answers = self.answers(in: region)
            guard !answers.isEmpty else {
                losses.add(EndangeredGroup(unheard: region))
                continue
            }
            for endangered in answers.compactMap(\.endangered) {
                let groups = endangered.groups.map { EndangeredGroup($0, region: region) }
                losses.add(groups, count: endangered.count)
            }
            for id in self.unled(in: region) {
                let group = self.leaderless(id, in: region)
                guard group.members.isEmpty || group.members.contains(where: nodes.contains)
                else { continue }
                losses.add(EndangeredGroup(group))
            }
        }
        return losses
    }
}
