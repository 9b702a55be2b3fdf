# frozen_string_literal: true

# Counts the views of pages.
module Views
  def self.record(db, page, view_id)
    values = { ':one' => { N: '1' }, ':id' => { S: view_id }, ':ids' => { SS: [view_id] } }
    db.update_item(table_name: 'views', key: { pk: { S: page } },
                   update_expression: 'ADD amount :one, seen :ids',
                   condition_expression: 'NOT contains(seen, :id)',
                   expression_attribute_values: values)
    nil
  rescue DynamoDB::Errors::ConditionalCheckFailedException
    nil
  end
end
