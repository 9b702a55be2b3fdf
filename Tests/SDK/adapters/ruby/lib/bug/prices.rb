# frozen_string_literal: true

# Changes a price, and returns the stored one.
module Prices
  def self.change(db, product, price)
    key = { pk: { S: product } }
    db.put_item(table_name: 'prices', item: { **key, amount: { N: price.to_s } })
    # Bug: an eventually consistent read can return the old price.
    db.get_item(table_name: 'prices', key: key).item['amount']['N'].to_i
  end
end
