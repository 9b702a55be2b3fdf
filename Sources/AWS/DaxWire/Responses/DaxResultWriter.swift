import DataModel
public import DynamoAPI

extension DaxCall {
    /// Appends the response to this call, registering new attribute lists as needed.
    public func appendResponse(
        _ outcome: Result<OperationResponse, ServiceError>,
        _ lists: AttributeLists,
        to output: inout [UInt8]
    ) {
        let start = output.count
        var writer = DaxResultWriter(call: self, lists: lists)
        swap(&writer.out.bytes, &output)
        defer { swap(&writer.out.bytes, &output) }
        do {
            switch outcome {
            case .success(let response): try writer.write(response)
            case .failure(let error): try writer.write(error)
            }
        } catch {
            writer.out.bytes.replaceSubrange(start..., with: DaxResponse.nonRetryableFailure(error))
        }
    }
}

/// Writes the results of the ten operations on items.
private struct DaxResultWriter {
    /// The members of the results of single operations and pages, by their numbers.
    private enum Member: Int {
        case item, capacity, attributes, collection
        case items = 7
        case count, lastKey, scannedCount
    }

    let call: DaxCall
    let lists: AttributeLists
    var out = CBORWriter()

    mutating func write(_ error: ServiceError) throws(ServiceError) {
        guard !error.reasons.isEmpty else { return self.out.bytes += DaxResponse.failure(error) }
        var items: [[UInt8]?] = []
        for (reason, part) in zip(error.reasons, self.call.parts) {
            var item = CBORWriter()
            if let old = reason.item {
                try item.attributes(of: old, without: part.schema, self.lists)
            }
            items.append(item.bytes.isEmpty ? nil : item.bytes)
        }
        self.out.bytes += DaxResponse.cancellation(error, items: items)
    }

    mutating func write(_ response: OperationResponse) throws(ServiceError) {
        self.out.begin(.array, 0)
        switch (response, self.call.operation) {
        case (.getItem(let result), .getItem):
            self.beginMap(result.item != nil, result.consumed != nil)
            // Omit a missing item, because no client accepts null here.
            if let item = result.item {
                self.writeMemberKey(.item)
                try self.writeItem(item, self.call.parts[0])
            }
            self.writeCapacity(result.consumed)
        case (.itemChanged(let result), .write(let write)):
            try self.write(result, write.options.returnValues)
        case (.page(let page), .query(let query)):
            try self.write(page, isIndexPage: query.index != nil)
        case (.page(let page), .scan(let scan)): try self.write(page, isIndexPage: scan.index != nil)
        case (.batchGetItem(let result), .batchGetItem): try self.write(result)
        case (.batchWriteItem(let result), .batchWriteItem): try self.write(result)
        case (.transactGetItems(let result), .transactGetItems): try self.write(result)
        case (.transactWriteItems(let result), .transactWriteItems):
            self.out.begin(.array, 3)
            self.out.begin(.array, 0)
            self.out.capacities(ofTransaction: result.consumed)
            self.out.collectionSizes(result.collections)
        default: throw .internalServer
        }
    }

    /// Begins a map with up to three optional members and `more` required ones.
    private mutating func beginMap(_ one: Bool, _ two: Bool, _ three: Bool = false, more: Int = 0) {
        self.out.begin(.map, (one ? 1 : 0) + (two ? 1 : 0) + (three ? 1 : 0) + more)
    }

    private mutating func writeMemberKey(_ member: Member) { self.out.int(member.rawValue) }

    private mutating func writeCapacity(_ consumed: ConsumedCapacity?) {
        guard let consumed else { return }
        self.writeMemberKey(.capacity)
        self.out.capacity(consumed)
    }

    /// Writes the projected values, or else the non-key attributes, since the client has the key.
    private mutating func writeItem(_ item: Item, _ part: DaxCall.Part) throws(ServiceError) {
        guard let values = part.projection?.values(in: item) else {
            return try self.out.attributes(of: item, without: part.schema, self.lists)
        }
        self.out.begin(.map, values.count)
        for (position, value) in values {
            self.out.int(position)
            self.out.value(value)
        }
    }

    private func part(of table: String) throws(ServiceError) -> DaxCall.Part {
        guard let part = self.call.parts.first(where: { $0.table == table }) else {
            throw .internalServer
        }
        return part
    }

    private mutating func write(_ result: ItemChangedResponse, _ returnValues: ReturnValues)
        throws(ServiceError)
    {
        self.beginMap(result.attributes != nil, result.consumed != nil, result.collection != nil)
        if let attributes = result.attributes {
            let isPartial = returnValues == .updatedOld || returnValues == .updatedNew
            let key = isPartial ? nil : self.call.parts[0].schema
            self.writeMemberKey(.attributes)
            try self.out.attributes(
                of: attributes,
                without: key,
                self.lists,
                areNumbered: isPartial
            )
        }
        self.writeCapacity(result.consumed)
        if let collection = result.collection {
            self.writeMemberKey(.collection)
            self.out.collectionSize(collection)
        }
    }

    private mutating func write(_ page: PageResponse, isIndexPage: Bool) throws(ServiceError) {
        let part = self.call.parts[0]
        self.beginMap(page.items != nil, page.lastEvaluatedKey != nil, page.consumed != nil, more: 2)
        if let items = page.items {
            self.writeMemberKey(.items)
            self.out.begin(.array, items.count)
            for item in items {
                if part.projection == nil {
                    self.out.begin(.array, 2)
                    try self.out.key(of: item, part.schema)
                }
                try self.writeItem(item, part)
            }
        }
        self.writeMemberKey(.count)
        self.out.int(page.count)
        self.writeMemberKey(.scannedCount)
        self.out.int(page.scannedCount)
        if let key = page.lastEvaluatedKey {
            self.writeMemberKey(.lastKey)
            if isIndexPage { self.out.indexKey(key) } else { try self.out.key(of: key, part.schema) }
        }
        self.writeCapacity(page.consumed)
    }

    private mutating func write(_ batch: BatchGetItemResponse) throws(ServiceError) {
        self.out.begin(.array, 2)
        self.out.begin(.map, batch.results.count)
        for result in batch.results {
            let part = try self.part(of: result.table)
            self.out.beginTable(
                result.table,
                count: result.items.count * (part.projection == nil ? 2 : 1)
            )
            for item in result.items {
                if part.projection == nil { try self.out.key(of: item, part.schema) }
                try self.writeItem(item, part)
            }
        }
        self.out.begin(.map, batch.unprocessed.count)
        for left in batch.unprocessed {
            let schema = try self.part(of: left.table).schema
            self.out.beginTable(left.table, count: left.keys.count)
            for key in left.keys { try self.out.key(of: key, schema) }
        }
        self.out.capacities(batch.consumed)
    }

    private mutating func write(_ batch: BatchWriteItemResponse) throws(ServiceError) {
        self.out.begin(.map, batch.unprocessed.count)
        for left in batch.unprocessed {
            let schema = try self.part(of: left.table).schema
            self.out.beginTable(left.table, count: 2 * left.writes.count)
            for write in left.writes {
                switch write {
                case .delete(let key):
                    try self.out.key(of: key, schema)
                    self.out.byte(CBORMarker.null)
                case .put(let item):
                    try self.out.key(of: item, schema)
                    // Repeat the key attributes, because the Python client discards the preceding
                    // key.
                    try self.out.attributes(of: item, without: nil, self.lists)
                }
            }
        }
        self.out.capacities(batch.consumed)
        self.out.collectionSizes(batch.collections)
    }

    private mutating func write(_ transaction: TransactGetItemsResponse) throws(ServiceError) {
        guard transaction.items.count == self.call.parts.count else { throw .internalServer }
        self.out.begin(.array, 2)
        self.out.begin(.array, transaction.items.count)
        for (item, part) in zip(transaction.items, self.call.parts) {
            if let item, part.projection?.values(in: item).isEmpty != true {
                try self.writeItem(item, part)
            } else {
                self.out.byte(CBORMarker.null)
            }
        }
        self.out.capacities(ofTransaction: transaction.consumed)
    }
}
