# frozen_string_literal: true

require 'views'

RSpec.describe Views do
  it 'counts a view' do
    Views.record(db, 'home', 'first')
    expect(amount('views', 'home')).to eq(1)
  end
end
