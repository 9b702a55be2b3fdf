# frozen_string_literal: true

# Awards loyalty points.
module Points
  def self.award(db, member, points)
    key = { pk: { S: member } }
    old = db.get_item(table_name: 'points', key: key, consistent_read: true).item['amount']
    item = { **key, amount: { N: (old['N'].to_i + points).to_s } }
    # Bug: the put overwrites points that were awarded after the read.
    db.put_item(table_name: 'points', item: item)
    nil
  end
end
