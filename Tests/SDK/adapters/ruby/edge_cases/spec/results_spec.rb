# frozen_string_literal: true

require_relative '../endings'

RSpec.describe 'an example' do
  runs = 0

  it('inherits no state') { expect(runs += 1).to eq(1) }
  it('fails an assertion') { expect(1).to eq(2) }
  it('fails in the program') { Endings.raises }
  it('fails with binary text') { raise "\xFF".b }
  it('misses a message') { expect(Endings).to receive(:page) }
  it('exits') { exit }
  it('is skipped') { skip }
  it('is pending', :pending) { raise }
  it('is filtered out', :slow) { raise }

  context 'with a hook that does not run it' do
    around { nil }
    it('is skipped') { raise }
  end

  context 'with a failing hook' do
    before(:context) { raise }
    it('fails') { nil }
  end
end
