# frozen_string_literal: true

require 'securerandom'
require_relative '../vendor/dynamodb'

# Reads and writes test data.
module Tables
  def db = @db ||= DynamoDB.client

  def store(table, name, amount)
    db.put_item(table_name: table, item: { pk: { S: name }, amount: { N: amount.to_s } })
  end

  def amount(table, name)
    item = db.get_item(table_name: table, key: { pk: { S: name } }, consistent_read: true).item
    item['amount']['N'].to_i
  end
end

RSpec.configure do |config|
  config.include Tables
  config.order = :random
  config.before(:suite) do
    %w[members points prices stock views].each do |table|
      DynamoDB.client.create_table(
        table_name: table, billing_mode: 'PAY_PER_REQUEST',
        key_schema: [{ AttributeName: 'pk', KeyType: 'HASH' }],
        attribute_definitions: [{ AttributeName: 'pk', AttributeType: 'S' }]
      )
    end
  end
end
