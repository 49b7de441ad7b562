# Three brokers and two name servers: docker compose -f deploy/compose.yaml up
# Applications in this network use ns1:9876. The console is at http://127.0.0.1:8091.
name: keelmq

x-node: &node
  build: { context: .., dockerfile: deploy/Dockerfile }
  # For the command `keelmq` in a container.
  environment: { KEELMQ_ENDPOINTS: "ns1:9876,ns2:9876" }
  read_only: true
  # Native libraries are unpacked there.
  tmpfs: ["/tmp:exec,mode=1777"]
  restart: unless-stopped
  # A broker serves its Remoting clients for 35 s, and transfers its groups, before it ends.
  stop_grace_period: 125s

services:
  ns1: &nameserver
    <<: *node
    command: nameserver listen=0.0.0.0:9876 ops.listen=0.0.0.0:9877
  ns2: *nameserver
  n1:
    <<: *node
    command: >-
      broker node=n1 name.servers=ns1:9876,ns2:9876 remoting.vip.port=on
      client.listen=0.0.0.0:8081 raft.listen=0.0.0.0:10911 ops.listen=0.0.0.0:8091
      client.advertised=n1:8081 raft.advertised=n1:10911 ops.advertised=n1:8091
    volumes: ["n1:/var/lib/keelmq"]
    ports: ["127.0.0.1:8091:8091"]
  n2:
    <<: *node
    command: >-
      broker node=n2 name.servers=ns1:9876,ns2:9876 remoting.vip.port=on
      client.listen=0.0.0.0:8081 raft.listen=0.0.0.0:10911 ops.listen=0.0.0.0:8091
      client.advertised=n2:8081 raft.advertised=n2:10911 ops.advertised=n2:8091
    volumes: ["n2:/var/lib/keelmq"]
    ports: ["127.0.0.1:8092:8091"]
  n3:
    <<: *node
    command: >-
      broker node=n3 name.servers=ns1:9876,ns2:9876 remoting.vip.port=on
      client.listen=0.0.0.0:8081 raft.listen=0.0.0.0:10911 ops.listen=0.0.0.0:8091
      client.advertised=n3:8081 raft.advertised=n3:10911 ops.advertised=n3:8091
    volumes: ["n3:/var/lib/keelmq"]
    ports: ["127.0.0.1:8093:8091"]
  init:
    <<: *node
    command: keelmq cluster init --wait 5m
    restart: "no"

volumes:
  n1:
  n2:
  n3:
