# frozen_string_literal: true

require 'prices'

RSpec.describe Prices do
  it 'returns the new price' do
    store('prices', 'tea', 3)
    expect(Prices.change(db, 'tea', 4)).to eq(4)
  end
end
