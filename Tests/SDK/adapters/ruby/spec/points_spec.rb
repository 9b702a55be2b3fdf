# frozen_string_literal: true

require 'points'

RSpec.describe Points do
  it 'adds points' do
    store('points', 'ann', 10)
    2.times { Points.award(db, 'ann', 3) }
    expect(amount('points', 'ann')).to eq(16)
  end
end
