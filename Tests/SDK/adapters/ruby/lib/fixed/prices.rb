# frozen_string_literal: true

# Changes a price, and returns the stored one.
module Prices
  def self.change(db, product, price)
    key = { pk: { S: product } }
    db.put_item(table_name: 'prices', item: { **key, amount: { N: price.to_s } })
    db.get_item(table_name: 'prices', key: key, consistent_read: true).item['amount']['N'].to_i
  end
end
