# Written by "atoll topology export"; the next export replaces this file.
#
#   (umask 077; echo "ATOLL_HOSTS_KEY=$(openssl rand -hex 32)" > .env)
#   docker compose up --wait
#   docker compose exec atoll atoll status
name: "three-regions"

x-every: &every
  image: "atoll"
  # Changing the topology recreates the containers.
  labels: {atoll.topology: "530403940622068"}
  restart: unless-stopped
  stop_grace_period: 30s
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: [no-new-privileges]
  environment:
    ATOLL_HOSTS_KEY: ${ATOLL_HOSTS_KEY:?see the top of compose.yaml to create it}

x-ready: &ready
  test: [CMD, test, -e, /data/node/ready]
  interval: 2s
  start_period: 60s

services:
  atoll:
    <<: *every
    command: [up, /etc/atoll/topology.yaml, --attach, --listen, 0.0.0.0]
    volumes: ["atoll:/data", "./topology.yaml:/etc/atoll/topology.yaml:ro,z"]
    healthcheck:
      test: [CMD, bash, -c, ": </dev/tcp/127.0.0.1/8000"]
      interval: 2s
      start_period: 60s
    ports:
      - "127.0.0.1:8000:8000"
      - "127.0.0.1:8001:8001"
      - "127.0.0.1:8002:8002"
      - "127.0.0.1:8003:8003"
    depends_on:
      - us-east-1-a
      - us-east-1-b
      - us-east-1-c
      - eu-west-1-a
      - eu-west-1-b
      - eu-west-1-c
      - ap-northeast-1-a
      - ap-northeast-1-b
      - ap-northeast-1-c
  us-east-1-a:
    <<: *every
    command: [agent, /etc/atoll/topology.yaml, --node, us-east-1-a, --data, /data/node]
    volumes: ["us-east-1-a:/data", "./topology.yaml:/etc/atoll/topology.yaml:ro,z"]
    healthcheck: *ready
  us-east-1-b:
    <<: *every
    command: [agent, /etc/atoll/topology.yaml, --node, us-east-1-b, --data, /data/node]
    volumes: ["us-east-1-b:/data", "./topology.yaml:/etc/atoll/topology.yaml:ro,z"]
    healthcheck: *ready
  us-east-1-c:
    <<: *every
    command: [agent, /etc/atoll/topology.yaml, --node, us-east-1-c, --data, /data/node]
    volumes: ["us-east-1-c:/data", "./topology.yaml:/etc/atoll/topology.yaml:ro,z"]
    healthcheck: *ready
  eu-west-1-a:
    <<: *every
    command: [agent, /etc/atoll/topology.yaml, --node, eu-west-1-a, --data, /data/node]
    volumes: ["eu-west-1-a:/data", "./topology.yaml:/etc/atoll/topology.yaml:ro,z"]
    healthcheck: *ready
  eu-west-1-b:
    <<: *every
    command: [agent, /etc/atoll/topology.yaml, --node, eu-west-1-b, --data, /data/node]
    volumes: ["eu-west-1-b:/data", "./topology.yaml:/etc/atoll/topology.yaml:ro,z"]
    healthcheck: *ready
  eu-west-1-c:
    <<: *every
    command: [agent, /etc/atoll/topology.yaml, --node, eu-west-1-c, --data, /data/node]
    volumes: ["eu-west-1-c:/data", "./topology.yaml:/etc/atoll/topology.yaml:ro,z"]
    healthcheck: *ready
  ap-northeast-1-a:
    <<: *every
    command: [agent, /etc/atoll/topology.yaml, --node, ap-northeast-1-a, --data, /data/node]
    volumes: ["ap-northeast-1-a:/data", "./topology.yaml:/etc/atoll/topology.yaml:ro,z"]
    healthcheck: *ready
  ap-northeast-1-b:
    <<: *every
    command: [agent, /etc/atoll/topology.yaml, --node, ap-northeast-1-b, --data, /data/node]
    volumes: ["ap-northeast-1-b:/data", "./topology.yaml:/etc/atoll/topology.yaml:ro,z"]
    healthcheck: *ready
  ap-northeast-1-c:
    <<: *every
    command: [agent, /etc/atoll/topology.yaml, --node, ap-northeast-1-c, --data, /data/node]
    volumes: ["ap-northeast-1-c:/data", "./topology.yaml:/etc/atoll/topology.yaml:ro,z"]
    healthcheck: *ready

volumes:
  atoll:
  us-east-1-a:
  us-east-1-b:
  us-east-1-c:
  eu-west-1-a:
  eu-west-1-b:
  eu-west-1-c:
  ap-northeast-1-a:
  ap-northeast-1-b:
  ap-northeast-1-c:
