# frozen_string_literal: true

# Counts the views of pages.
module Views
  def self.record(db, page, _view_id)
    # Bug: the SDK's retry after a lost response counts the view again.
    db.update_item(table_name: 'views', key: { pk: { S: page } },
                   update_expression: 'ADD amount :one',
                   expression_attribute_values: { ':one' => { N: '1' } })
    nil
  end
end
