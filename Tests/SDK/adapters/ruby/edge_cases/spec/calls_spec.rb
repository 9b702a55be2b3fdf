# frozen_string_literal: true

require 'webmock/rspec'
require_relative '../endings'

WebMock.disable_net_connect!(allow_localhost: true)

RSpec.describe Endings do
  it 'ends calls in every way' do
    %i[items cursor page rescues].each { |name| Endings.public_send(name) }
    %i[rejected translates cleans_up].each do |name|
      expect { Endings.public_send(name) }.to raise_error(StandardError)
    end
    Endings.generated('order-17')
    Endings.wraps { 2.times { Endings.items } }
  end
end
