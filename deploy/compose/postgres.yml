# The replicas of docker-compose.yml on PostgreSQL instead of Consul. It needs Compose 2.24.4:
#
#   docker compose -f docker-compose.yml -f deploy/compose/postgres.yml up --build
x-replica: &replica
  environment:
    COORDSVC_CONSUL_ADDR: ""
    COORDSVC_POSTGRES_URL: postgres://coordsvc@postgres/coordsvc
    PGPASSWORD: ${POSTGRES_PASSWORD:-coordsvc}

services:
  coordsvc-1:
    <<: *replica
    depends_on: !override
      postgres: { condition: service_healthy }
      rabbitmq: { condition: service_healthy }
  coordsvc-2:
    <<: *replica
    depends_on: !override
      postgres: { condition: service_healthy }
      rabbitmq: { condition: service_healthy }
  coordsvc-3:
    <<: *replica
    depends_on: !override
      postgres: { condition: service_healthy }
      rabbitmq: { condition: service_healthy }

  consul: !reset null

  postgres:
    # PostgreSQL 18 does not open a volume of 17.
    image: postgres:17.12-alpine
    user: "70:70"
    restart: unless-stopped
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    environment:
      POSTGRES_USER: coordsvc
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:-coordsvc}
    volumes: ["postgres:/var/lib/postgresql/data"]
    tmpfs: ["/tmp", "/var/run/postgresql:uid=70,gid=70"]
    healthcheck:
      # Over TCP: while the image creates the database, its server listens on the socket only.
      test: ["CMD", "pg_isready", "-h", "127.0.0.1", "-U", "coordsvc"]
      interval: 2s
      timeout: 2s
      start_period: 20s
      retries: 5

volumes:
  postgres:
