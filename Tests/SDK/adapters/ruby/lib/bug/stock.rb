# frozen_string_literal: true

# Moves stock between warehouses.
module Stock
  def self.move(db, source, target, units)
    commit(db, transact_items: [add(source, -units)])
    # Bug: after a crash here, the units are in neither warehouse.
    commit(db, transact_items: [add(target, units)])
  end

  def self.add(warehouse, units)
    { Update: { TableName: 'stock', Key: { pk: { S: warehouse } },
                UpdateExpression: 'ADD amount :units',
                ExpressionAttributeValues: { ':units' => { N: units.to_s } } } }
  end

  def self.commit(db, **request)
    db.transact_write_items(**request, client_request_token: SecureRandom.uuid)
    nil
  end
end
