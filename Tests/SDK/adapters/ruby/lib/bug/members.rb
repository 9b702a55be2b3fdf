# frozen_string_literal: true

# Lists the members of a club.
module Members
  def self.names(db)
    # Bug: the members after the first page are missing.
    page = db.scan(table_name: 'members', consistent_read: true)
    page.items.map { |item| item['pk']['S'] }
  end
end
