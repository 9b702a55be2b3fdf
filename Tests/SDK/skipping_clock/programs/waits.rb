# frozen_string_literal: true

# Waits for 20 s in each of Ruby's ways, and prints the way's name.
require 'net/http'
require 'timeout'
require_relative '../../adapters/ruby/vendor/dynamodb'

port = Integer(ARGV[0])
client = DynamoDB.client(endpoint: "http://127.0.0.1:#{port}", http_read_timeout: 20, retry_limit: 0)
waits = {
  'start' => -> {},
  'sleep' => -> { sleep 20 },
  'timeout' => -> { Timeout.timeout(20) { Queue.new.pop } },
  'join' => -> { Thread.new { sleep }.join(20) },
  'select' => -> { IO.select([], [], [], 20) },
  'child' => -> { system('sleep 20') },
  'http' => -> { Net::HTTP.start('127.0.0.1', port, read_timeout: 20, max_retries: 0) { _1.get('/') } },
  'SDK' => -> { client.scan(table_name: 'orders') }
}

$stdout.sync = true
waits.each do |name, wait|
  begin
    wait.call
  rescue Timeout::Error, Seahorse::Client::NetworkingError
    nil
  end
  puts name
end
