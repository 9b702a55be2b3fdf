import JSON
import RequestFaults

/// The rules that compare one call of the program with the same call in the baseline.
extension LossDetector {
    /// Finds an item that the call has deleted, although it keeps or replaces it without the fault.
    func vanished(around index: Int) -> Loss? {
        let target = self.run.exchanges[index]
        guard target.site != nil,
            let position = self.baseline.first.index(of: target.id)
        else { return nil }
        let usualTarget = self.baseline.first.exchanges[position]
        for deletion in Self.inOrder(self.versions) where deletion.change.after == .null {
            let writes = (self.versions[deletion.item] ?? []).filter {
                $0.exchange.isInCall(of: target)
            }
            guard writes.last?.index == deletion.index, writes[0].change.before != .null else {
                continue
            }
            let usual = self.baseline.versions[deletion.item] ?? []
            let last = usual.last { $0.exchange.isInCall(of: usualTarget) }
            // The program may release early what a later call would release, such as a lock.
            let isDeletedAnyway =
                last.map { $0.change.after == .null }
                ?? usual.contains {
                    $0.change.after == .null && $0.exchange.site?.level == target.site?.level
                }
            if !isDeletedAnyway {
                return Loss(kind: .vanished, culprit: deletion.index, item: deletion.item)
            }
        }
        return nil
    }

    /// Whether the caller cannot tell from the call's result that anything went wrong.
    func returnsAsUsual(_ exchange: Exchange) -> Bool {
        guard let call = self.run.call(of: exchange), call.end == .returned, call.isOpaque != true
        else { return false }
        return call.value == self.baseline.usualCall(of: exchange)?.value
    }

    /// Finds a rejected write after which the call returned what it returns on success.
    func swallowed(_ index: Int) -> Loss? {
        let target = self.run.exchanges[index]
        guard self.returnsAsUsual(target)
        else { return nil }
        let missing = Self.inOrder(self.baseline.versions).first { write in
            write.exchange.id == target.id && !write.changedPaths.isEmpty
                && self.versions[write.item]?.contains {
                    $0.index > index && $0.exchange.isInCall(of: target)
                } != true
        }
        return missing.map { Loss(kind: .swallowed, culprit: index, item: $0.item) }
    }

    /// Finds an unconditional write whose value has changed with the probed attribute of a read.
    func dependentWrite(on attribute: String, of index: Int) -> Loss? {
        let read = self.run.exchanges[index]
        for write in Self.inOrder(self.versions)
        where write.index > index && write.exchange.isInCall(of: read)
            && read.concerns(write.change)
            && write.change.part.condition == nil
        {
            guard let expected = self.baseline.counterpart(of: write) else { continue }
            let isCopied =
                write.change.after[attribute] == write.change.before[attribute]?.altered
                && expected.change.after[attribute] == expected.change.before[attribute]
            let isDerived = write.change.after.paths(differingFrom: expected.change.after).contains
            {
                ($0 == attribute || $0.hasPrefix(attribute + "."))
                    && self.baseline.isStable($0, after: expected)
            }
            guard isCopied || isDerived else { continue }
            return Loss(
                kind: .dependsOnRead(attribute: attribute),
                culprit: write.index,
                item: write.item
            )
        }
        return nil
    }
}
