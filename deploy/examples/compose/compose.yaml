# One coordsvc with a watched and a placed workload. docs/run/compose.md creates the tokens, and deploys a version.
name: shop

x-worker: &worker
  image: shop-worker:${VERSION:-v1}
  pull_policy: never
  restart: unless-stopped
  # Docker kills a container after this time, so it is longer than the agent's --drain-timeout.
  stop_grace_period: 70s
  user: "65532:65532"
  # A secret keeps the owner and the mode of its file, so the containers read it through your group.
  group_add: ["${SECRETS_GROUP:?set it to the output of id -g}"]
  secrets: [worker-token]
  # So that `down` stops the workers while coordsvc can still hear them.
  depends_on: [coordsvc]
  environment:
    COORDSVC_SERVER: http://coordsvc:8080
    NO_PROXY: coordsvc

services:
  coordsvc:
    image: coordsvc:local
    pull_policy: never
    restart: unless-stopped
    stop_grace_period: 15s
    group_add: ["${SECRETS_GROUP:?set it to the output of id -g}"]
    secrets: [tokens]
    ports: ["127.0.0.1:8080:8080"]
    volumes: ["data:/data"]
    environment:
      COORDSVC_LISTEN: 0.0.0.0:8080
      COORDSVC_AUTH_FILE: /run/secrets/tokens

  # This worker chooses its own work, and coordsvc watches it.
  mailer:
    <<: *worker
    command: >-
      coordsvc agent --group mail --subscriptions outbox
      --token-file /run/secrets/worker-token
      --label version=${VERSION:-v1} --drain-timeout 60s -- work

  # coordsvc spreads four subscriptions over these two workers.
  invoices:
    <<: *worker
    command: >-
      coordsvc agent --group shop --each invoices-{0..3}
      --token-file /run/secrets/worker-token
      --label version=${VERSION:-v1} --drain-timeout 60s -- work
    deploy:
      replicas: 2

secrets:
  tokens:
    file: tokens.yaml
  worker-token:
    file: worker.token

volumes:
  data:
