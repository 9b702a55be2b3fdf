# frozen_string_literal: true

require_relative '../vendor/dynamodb'

# Each method sends one request, and then ends in its own way.
module Endings
  class << self
    def page = DynamoDB.client.scan(table_name: 'any')

    def items = page.items

    def cursor = page.last_evaluated_key

    def raises = page && raise(KeyError)

    def rejected = DynamoDB.client.put_item(table_name: 'any')

    def rescues
      rejected
      true
    rescue DynamoDB::Errors::ValidationException
      nil
    end

    def translates
      raises
    rescue KeyError
      raise ArgumentError
    end

    def cleans_up
      raises
    ensure
      parse('no number')
    end

    def wraps = page && yield

    define_method(:generated) { |id| page && [id, :sold, 3] }

    private

    def parse(text)
      Integer(text)
    rescue ArgumentError
      0
    end
  end
end
