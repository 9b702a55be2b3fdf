# frozen_string_literal: true

require 'stock'

RSpec.describe Stock do
  it 'moves units' do
    store('stock', 'oslo', 50)
    store('stock', 'bergen', 5)
    Stock.move(db, 'oslo', 'bergen', 20)
    expect([amount('stock', 'oslo'), amount('stock', 'bergen')]).to eq([30, 25])
  end
end
