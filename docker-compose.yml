# Three replicas behind a load balancer, with the Consul and the RabbitMQ that they share.
#
#   docker compose up --build --wait            the dashboard is at http://127.0.0.1:8080/
#   docker compose --profile demo up --build    with a simulated fleet
#   docker compose down --remove-orphans        stops it; after a fleet, also give --profile demo
#
# deploy/compose/postgres.yml puts PostgreSQL in the place of Consul.
#
# This is for development. Consul and RabbitMQ have one node each, and there is no authentication. If others can reach
# this network, set RABBITMQ_PASSWORD before the first start, because RabbitMQ keeps it in its volume.
# It may have any ASCII characters; RabbitMQ misreads others in its environment.
name: coordsvc

x-hardened: &hardened
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-replica: &replica
  <<: *hardened
  image: coordsvc:local
  user: "65532:65532"
  # A stop takes up to ten seconds; leadership is handed over in the first.
  stop_grace_period: 15s
  depends_on:
    consul: { condition: service_healthy }
    rabbitmq: { condition: service_healthy }
  healthcheck:
    test: ["CMD", "/coordsvc", "healthcheck"]
    interval: 5s
    timeout: 3s
    start_period: 10s
    retries: 3

x-settings: &settings
  COORDSVC_LISTEN: 0.0.0.0:8080
  COORDSVC_INSECURE_NO_AUTH: "true"
  # Without it, a web page could call the published port under its own name.
  COORDSVC_ALLOWED_HOSTS: localhost,host.docker.internal
  COORDSVC_TRUSTED_PROXIES: ${SUBNET:-172.31.240.0/24}
  COORDSVC_HEARTBEAT_TIMEOUT: ${HEARTBEAT_TIMEOUT:-15s}
  COORDSVC_CLUSTER: compose
  COORDSVC_CONSUL_ADDR: consul:8500
  # Consul's agent calls here every second, so that a killed leader is replaced within seconds.
  COORDSVC_CONSUL_CHECK_LISTEN: 0.0.0.0:8089
  COORDSVC_BUS_URL: amqp://coordsvc@rabbitmq:5672/
  COORDSVC_BUS_PASSWORD: ${RABBITMQ_PASSWORD:-coordsvc}
  COORDSVC_LOG_FORMAT: json

services:
  coordsvc-1:
    <<: *replica
    # Only one service builds the image. Several would export the same tag at once, and that can fail.
    build:
      context: .
      args:
        VERSION: ${VERSION:-unversioned}
        REVISION: ${REVISION:-unknown}
    environment:
      <<: *settings
      COORDSVC_IDENTITY: coordsvc-1
      COORDSVC_REPLICA_URL: http://coordsvc-1:8080
      COORDSVC_CONSUL_CHECK_ADDRESS: coordsvc-1:8089

  coordsvc-2:
    <<: *replica
    pull_policy: never
    environment:
      <<: *settings
      COORDSVC_IDENTITY: coordsvc-2
      COORDSVC_REPLICA_URL: http://coordsvc-2:8080
      COORDSVC_CONSUL_CHECK_ADDRESS: coordsvc-2:8089

  coordsvc-3:
    <<: *replica
    pull_policy: never
    environment:
      <<: *settings
      COORDSVC_IDENTITY: coordsvc-3
      COORDSVC_REPLICA_URL: http://coordsvc-3:8080
      COORDSVC_CONSUL_CHECK_ADDRESS: coordsvc-3:8089

  balancer:
    <<: *hardened
    image: haproxy:3.4.11-alpine
    user: "99:99"
    ports: ["127.0.0.1:8080:8080"]
    volumes: ["./deploy/haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro"]
    # It waits for no replica, because the workers' timeouts run from the moment that one leads.
    healthcheck:
      # Compose passes Docker's proxy into each container, and this wget ignores no_proxy.
      test: ["CMD", "wget", "-q", "-Y", "off", "-O", "/dev/null", "http://127.0.0.1:8080/readyz"]
      interval: 5s
      timeout: 3s
      start_period: 2m
      retries: 3

  consul:
    <<: *hardened
    # Open source (MPL 2.0), and what the tests run on; since 1.17 Consul is under the Business Source License.
    image: hashicorp/consul:1.14.11
    user: "100:1000"
    # The image's own entry point wants to change the user, which needs capabilities.
    entrypoint: [/bin/consul]
    # Servers talk to one another on -bind; there is one, and on loopback its address outlives the container.
    command:
      - agent
      - -server
      - -bootstrap-expect=1
      - -node=consul
      - -bind=127.0.0.1
      - -client=0.0.0.0
      - -data-dir=/consul/data
      - -disable-host-node-id
      - -dns-port=-1
      - -grpc-port=-1
      - -grpc-tls-port=-1
      - -log-level=warn
      - -hcl=performance { raft_multiplier = 1 } disable_update_check = true
    volumes: ["consul:/consul/data"]
    tmpfs: [/tmp]
    healthcheck:
      test: ["CMD-SHELL", "wget -q -Y off -O - http://127.0.0.1:8500/v1/status/leader | grep -q :8300"]
      interval: 2s
      timeout: 2s
      start_period: 20s
      retries: 5

  rabbitmq:
    <<: *hardened
    # 4.2 is the last series that opens a volume of 3.13. If you have such a volume, run
    #   docker compose exec rabbitmq rabbitmqctl enable_feature_flag all
    # in the old container, and then `docker compose up --build --wait`. RabbitMQ cannot go back to 3.13 afterwards.
    image: rabbitmq:4.2.9-alpine
    hostname: rabbitmq # the node's name, under which its data lies
    user: "100:101"
    # For workers on this machine. Its own RabbitMQ may have 5672.
    ports: ["127.0.0.1:${RABBITMQ_PORT:-5673}:5672"]
    environment:
      RABBITMQ_DEFAULT_USER: coordsvc
      RABBITMQ_DEFAULT_PASS: ${RABBITMQ_PASSWORD:-coordsvc}
    volumes: ["rabbitmq:/var/lib/rabbitmq"]
    tmpfs: ["/tmp", "/var/log/rabbitmq:uid=100,gid=101"]
    healthcheck:
      test: ["CMD", "rabbitmq-diagnostics", "-q", "check_port_connectivity"]
      interval: 10s
      timeout: 10s
      start_period: 40s
      retries: 5

  # Simulated workers that restart, crash and take over work. Short timeouts show more:
  # HEARTBEAT_TIMEOUT=4s docker compose --profile demo up --build
  demo:
    <<: *hardened
    image: coordsvc:local
    pull_policy: never
    profiles: [demo]
    environment:
      NO_PROXY: "*"
    user: "65532:65532"
    command: [demo, --server, "http://coordsvc-1:8080,http://coordsvc-2:8080,http://coordsvc-3:8080", --heartbeat-timeout, "${HEARTBEAT_TIMEOUT:-15s}", --receive-on, "demo:9099"]
    depends_on:
      balancer: { condition: service_healthy }
    healthcheck:
      disable: true

networks:
  default:
    ipam:
      # Where it overlaps with another network, set SUBNET.
      config: [{ subnet: "${SUBNET:-172.31.240.0/24}" }]

volumes:
  consul:
  rabbitmq:
