# frozen_string_literal: true

require 'webmock'
require_relative '../../vendor/dynamodb'

RSpec.describe 'a hard-coded endpoint' do
  # The socket holds a port, and rejects connections until it listens.
  let(:socket) { Addrinfo.tcp('127.0.0.1', 0).bind }
  let(:port) { socket.local_address.ip_port }
  let(:cluster_error) { DynamoDB::Errors::ResourceNotFoundException }

  def scan(scheme = 'http', **options)
    DynamoDB.client(endpoint: "#{scheme}://127.0.0.1:#{port}", **options).scan(table_name: 'absent')
  end

  def post(target) = Net::HTTP.new('127.0.0.1', port).post('/', '{}', 'X-Amz-Target' => target)

  %w[http https].each do |scheme|
    it("is replaced for #{scheme}") { expect { scan(scheme) }.to raise_error(cluster_error) }
  end

  it 'is replaced without the SDK' do
    expect(post('DynamoDB_20120810.ListTables')).to be_a(Net::HTTPResponse)
  end

  it 'is kept for another service' do
    expect { post('AmazonSQS.ListQueues') }.to raise_error(Errno::ECONNREFUSED)
  end

  it 'is kept for a server of this process' do
    socket.listen(1)
    expect { scan(retry_limit: 0, http_read_timeout: 0.01) }.to raise_error(/ReadTimeout/)
  end

  it 'is what WebMock sees' do
    WebMock.enable!
    WebMock.disable_net_connect!(allow: "127.0.0.1:#{port}")
    expect { scan }.to raise_error(cluster_error)
    WebMock::API.stub_request(:post, "127.0.0.1:#{port}").to_return(body: '{"Items": []}')
    expect(scan.items).to eq([])
  ensure
    WebMock.disable!
  end
end
