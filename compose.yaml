# `docker compose up --build` builds this checkout, and runs three members and the console. See docs/docker.md.
# The cluster has no TLS and no authentication, so its ports are published on loopback only.
x-build: &build
  context: .
  target: store
  args: [BUILD_IMAGE, BASE_IMAGE]

x-member: &member
  build: *build
  mem_limit: 1g
  environment:
    ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
    ETCD_INITIAL_CLUSTER: m1=http://m1:2380,m2=http://m2:2380,m3=http://m3:2380
    ETCD_AUTO_COMPACTION_RETENTION: 8h
  healthcheck:
    test: ["CMD", "kvorum", "status"]
    interval: 10s
    start_period: 60s

services:
  m1:
    <<: *member
    command: --name m1 --advertise-client-urls http://m1:2379 --initial-advertise-peer-urls http://m1:2380
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["m1:/var/lib/kvorum"]
  m2:
    <<: *member
    command: --name m2 --advertise-client-urls http://m2:2379 --initial-advertise-peer-urls http://m2:2380
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["m2:/var/lib/kvorum"]
  m3:
    <<: *member
    command: --name m3 --advertise-client-urls http://m3:2379 --initial-advertise-peer-urls http://m3:2380
    ports: ["127.0.0.1:32379:2379"]
    volumes: ["m3:/var/lib/kvorum"]
  console:
    build:
      <<: *build
      target: console
    command: --endpoints m1:2379,m2:2379,m3:2379
    mem_limit: 1g
    ports: ["127.0.0.1:2382:2382"]
    depends_on:
      m1: {condition: service_healthy}
      m2: {condition: service_healthy}
      m3: {condition: service_healthy}

volumes:
  m1:
  m2:
  m3:
