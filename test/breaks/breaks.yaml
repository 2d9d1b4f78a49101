# The deliberate differences from the baseline. A release empties this list.
#
#   step         how the break's item begins, below "Do before you upgrade" in the changelog's first section
#   differences  the lines that each test of `make compat` prints for the break

- step: Rename `--amqp-exchange`
  differences:
    TestCompatCommandsAndFlags:
      - config check --amqp-ca-file <file>
      - config check --amqp-cert-file <file>
      - config check --amqp-exchange <name>
      - config check --amqp-key-file <file>
      - config check --amqp-publish-heartbeats
      - config check --amqp-url <url>
      - serve --amqp-ca-file <file>
      - serve --amqp-cert-file <file>
      - serve --amqp-exchange <name>
      - serve --amqp-key-file <file>
      - serve --amqp-publish-heartbeats
      - serve --amqp-url <url>
    TestCompatKeysOfTheSettingsFile:
      - "amqp_ca_file:"
      - "amqp_cert_file:"
      - "amqp_exchange:"
      - "amqp_key_file:"
      - "amqp_publish_heartbeats:"
      - "amqp_url:"
    TestCompatSettingsAndMetricTypes:
      - "| `--amqp-ca-file` | `COORDSVC_AMQP_CA_FILE` | file |  | "
      - "| `--amqp-cert-file` | `COORDSVC_AMQP_CERT_FILE` | file |  | "
      - "| `--amqp-exchange` | `COORDSVC_AMQP_EXCHANGE` | name | `__eventsource_coordination` | "
      - "| `--amqp-key-file` | `COORDSVC_AMQP_KEY_FILE` | file |  | "
      - "| `--amqp-publish-heartbeats` | `COORDSVC_AMQP_PUBLISH_HEARTBEATS` | switch | `false` | "
      - "| `--amqp-url` | `COORDSVC_AMQP_URL` | url |  | "

- step: On Kubernetes, upgrade the chart
  differences:
    TestCompatChartRendersWhatTheReleaseRendered:
      - consul/StatefulSet coordsvc/spec/template/spec/containers
      - embedded/StatefulSet coordsvc/spec/template/spec/containers
      - kubernetes/StatefulSet coordsvc/spec/template/spec/containers
      - postgres/StatefulSet coordsvc/spec/template/spec/containers
      - url/StatefulSet coordsvc/spec/template/spec/containers

- step: If a script runs `webhook add` without a format
  differences:
    TestCompatScriptsReadTheSame/webhooks,_silences_and_backups:
      - coordsvc webhook add http://127.0.0.1:1/a --type 'orphan.*' | tee hook | tail -1 | sed -E 's/_[[:graph:]]+/_SECRET/'
      - coordsvc webhook remove "$(grep -oE 'wh_[[:alnum:]_]+' hook)"
      - coordsvc webhook set "$(grep -oE 'wh_[[:alnum:]_]+' hook)" --concurrency 8 -o json
      - coordsvc webhook test "$(grep -oE 'wh_[[:alnum:]_]+' hook)" -o json
