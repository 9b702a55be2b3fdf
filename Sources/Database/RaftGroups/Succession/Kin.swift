public import Placement
import Primitives

/// What the catalog says of a partition's heirs and ancestors; nothing, of nearly all.
public struct Kin: Equatable, Sendable {
    /// While the partition is being split or merged; the first names the succession.
    public var heirs: [PlacedPartition] = []
    /// It is to mark no more keys.
    public var isDraining = false
    /// And to close.
    public var isClosing = false
    /// It is an heir that does not serve yet.
    public var isFilled = false
    /// Its heirs serve.
    public var isRetired = false
    /// Indexes and other regions have all of it, too.
    public var isDischarged = false
    /// An ancestor may still have changes for an index, which must get there first.
    public var awaitsIndexes = false
    /// An ancestor may still have changes for another region.
    public var awaitsRegions = false
    /// The triggers that have had all changes of all ancestors; nil without any.
    public var triggersDone: [UInt64]?
    /// The catalog that says so: a succession that is younger is only unknown to it.
    public var version: UInt64 = 0

    public init() {}

    /// Whether a trigger has to wait here for what an ancestor still has.
    public func holds(_ trigger: UInt64) -> Bool { self.triggersDone?.contains(trigger) == false }

    var succession: PartitionID? { self.heirs.first?.id }
}
