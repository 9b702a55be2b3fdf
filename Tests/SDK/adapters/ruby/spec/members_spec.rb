# frozen_string_literal: true

require 'members'

RSpec.describe Members do
  it 'lists all members' do
    %w[ann bob eve].each { |name| store('members', name, 0) }
    expect(Members.names(db)).to match_array(%w[ann bob eve])
  end
end
