# frozen_string_literal: true

# Lists the members of a club.
module Members
  def self.names(db, cursor = nil)
    page = db.scan(table_name: 'members', consistent_read: true, exclusive_start_key: cursor)
    rest = page.last_evaluated_key ? names(db, page.last_evaluated_key) : []
    page.items.map { |item| item['pk']['S'] } + rest
  end
end
