public import DynamoAPI
public import Primitives

/// Manages event source mappings by Lambda's rules.
extension ControlPlane {
    func planTriggerOperation(_ operation: TriggerOperation) throws(ServiceError) -> OperationPlan {
        switch operation {
        case .create(let source, let start, let changes):
            return try self.createTrigger(source: source, start: start, changes: changes)
        case .get(let id):
            let (table, index) = try self.findTrigger(id: id)
            let trigger = table.options.triggers[index]
            return .respond(
                .triggerDescription(trigger.description(in: self.regionName, table: table))
            )
        case .list(let source, let function, let after, let limit):
            return .respond(
                self.listTriggers(source: source, function: function, after: after, limit: limit)
            )
        case .update(let id, let changes):
            let (table, index) = try self.findTrigger(id: id)
            var next = table
            try next.options.triggers[index].settings.apply(changes, in: self.regionName)
            next.options.triggers[index].modifiedAt = self.unskewed
            return self.proposeTriggerChange(
                table,
                to: next,
                trigger: next.options.triggers[index],
                state: .updating
            )
        case .delete(let id):
            let (table, index) = try self.findTrigger(id: id)
            var next = table
            let removed = next.options.triggers.remove(at: index)
            return self.proposeTriggerChange(table, to: next, trigger: removed, state: .deleting)
        case .listTags(let arn):
            let (table, index) = try self.findTrigger(arn: arn)
            return .respond(.eventSourceMappingTags(table.options.triggers[index].settings.tags))
        case .changeTags(let arn, let change):
            let (table, index) = try self.findTrigger(arn: arn)
            var next = table
            try next.options.triggers[index].settings.apply([change], in: self.regionName)
            return self.proposeChange(table, to: next, response: .done)
        }
    }

    private func createTrigger(
        source: DynamoResourceARN,
        start: Trigger.StartingPosition,
        changes: [TriggerChange]
    ) throws(ServiceError) -> OperationPlan {
        let keptFor = self.reconciler.streamRetention
        guard source.region == self.regionName, let table = self.catalog.table(named: source.table),
            let stream = table.findStream(source, at: self.unskewed, retention: keptFor)
        else { throw ServiceError(.invalidTrigger, "Stream not found: \(source.arn)") }
        var settings = TriggerSettings()
        try settings.apply(changes, in: self.regionName)
        for trigger in table.options.triggers
        where trigger.stream == stream.enabledAt && trigger.settings.function == settings.function
            && trigger.settings.qualifier == settings.qualifier
        {
            let id = self.triggerID(of: trigger, in: table)
            throw ServiceError(
                .triggerExists,
                "The event source arn (\" \(source.arn) \") and function (\" \(settings.function) "
                    + "\") provided mapping already exists. Please update or delete the existing "
                    + "mapping with UUID \(id.text)"
            )
        }
        guard table.options.triggers.count < TableLimits.triggersMax else {
            let text = "A table has \(TableLimits.triggersMax) triggers at most"
            throw ServiceError(.invalidTrigger, text)
        }
        let trigger = Trigger(
            self.nextStreamReaderID(of: table),
            stream: stream.enabledAt,
            start,
            settings,
            createdAt: self.unskewed
        )
        var next = table
        next.options.triggers.append(trigger)
        return self.proposeTriggerChange(table, to: next, trigger: trigger, state: .creating)
    }

    private func proposeTriggerChange(
        _ table: TableRecord,
        to next: TableRecord,
        trigger: Trigger,
        state: TriggerDescription.State
    ) -> OperationPlan {
        let description = trigger.description(in: self.regionName, table: table, state: state)
        return self.proposeChange(table, to: next, response: .triggerDescription(description))
    }

    private func findTrigger(id: ResourceID) throws(ServiceError) -> (TableRecord, Int) {
        for table in self.triggeringTables {
            let index = table.options.triggers.firstIndex {
                self.triggerID(of: $0, in: table) == id
            }
            if let index { return (table, index) }
        }
        throw .noTrigger
    }

    private func findTrigger(arn: String) throws(ServiceError) -> (TableRecord, Int) {
        guard let id = ResourceID(text: String(arn.suffix(36))) else {
            let text =
                "Resource not found: \(arn.prefix(300)); only event source mappings have tags"
            throw ServiceError(.triggerNotFound, text)
        }
        let (table, index) = try self.findTrigger(id: id)
        guard
            table.options.triggers[index].description(in: self.regionName, table: table).arn == arn
        else { throw .noTrigger }
        return (table, index)
    }

    /// The tables with triggers, including deleted tables whose earlier changes are still
    /// delivered.
    private var triggeringTables: [TableRecord] {
        func hasTriggers(_ table: TableRecord) -> Bool { !table.options.triggers.isEmpty }
        return self.catalog.deletedTables.filter(hasTriggers)
            + self.catalog.tables.filter(hasTriggers)
    }

    private func triggerID(of trigger: Trigger, in table: TableRecord) -> ResourceID {
        trigger.resourceID(in: self.regionName, table: table.id)
    }

    private func listTriggers(
        source: String?,
        function: String?,
        after: ResourceID?,
        limit: Int
    ) -> OperationResponse {
        var found = self.triggeringTables.flatMap { table in
            table.options.triggers.map { $0.description(in: self.regionName, table: table) }
        }
        found.removeAll {
            source != nil && $0.stream.arn != source
                || function != nil && $0.trigger.settings.function != function
        }
        if let after, let index = found.firstIndex(where: { $0.id == after }) {
            found.removeFirst(index + 1)
        }
        let page = Array(found.prefix(limit))
        return .triggerPage(page, next: page.count < found.count ? page.last?.id : nil)
    }
}

extension Trigger {
    public func resourceID(in region: String, table: TableID) -> ResourceID {
        ResourceID(of: "\(region)/\(table.number)/\(self.number)", seed: self.createdAt.nanoseconds)
    }

    public func description(
        in region: String,
        table: TableRecord,
        state: TriggerDescription.State? = nil
    ) -> TriggerDescription {
        TriggerDescription(
            self.resourceID(in: region, table: table.id),
            table.summary(ofStream: self.stream, in: region),
            self,
            state ?? (self.settings.isEnabled ? .enabled : .disabled)
        )
    }
}

extension TriggerSettings {
    /// Applies the changes of one request, and checks the result.
    fileprivate mutating func apply(
        _ changes: [TriggerChange],
        in region: String
    ) throws(ServiceError) {
        for change in changes { self.apply(change) }
        // An ARN that the name already implies is not stored, so the record needs no section.
        var plain = self
        plain.qualifiedFunction = nil
        if plain.functionARN(in: region) == self.functionARN(in: region) { self = plain }
        guard self.tags.count <= TableLimits.tagsMax else { throw .tooManyMappingTags }
        guard self.ageMax == -1 || self.ageMax >= 60 else {
            let text = "MaximumRecordAgeInSeconds must be -1, or 60 and more"
            throw ServiceError(.invalidTrigger, text)
        }
        guard self.tumblingWindow == 0 || self.parallelization == 1 else {
            let text = "A tumbling window needs a ParallelizationFactor of 1"
            throw ServiceError(.invalidTrigger, text)
        }
    }
}
