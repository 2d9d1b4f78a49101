# Each alert stays silent before its fault, fires in it, and is silent again after it; nothing else fires meanwhile. And a service
# that is well, with a rollout, a change of leader and a crash that a survivor makes up for, fires none.
#
#   promtool test rules deploy/observability/prometheus/coordsvc_test.yaml
#
# A sample is 15 s: x80 are 20 minutes. Faults last from 20m to 50m.
rule_files: [coordsvc.rules.yaml]
evaluation_interval: 30s

tests:
  - name: A service that is well
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_leader{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x100 0x220' }
      - { series: 'coordsvc_leader{job="coordsvc", instance="coordsvc-2:8080"}', values: '0x101 1x219' }
      - { series: 'coordsvc_leader{job="coordsvc", instance="coordsvc-3:8080"}', values: '0x320' }
      - { series: 'coordsvc_epoch{job="coordsvc", instance="coordsvc-1:8080"}', values: '7x100 8x220' }
      - { series: 'coordsvc_epoch{job="coordsvc", instance="coordsvc-2:8080"}', values: '7x100 8x220' }
      - { series: 'coordsvc_epoch{job="coordsvc", instance="coordsvc-3:8080"}', values: '7x100 8x220' }
      - { series: 'coordsvc_replicas{job="coordsvc", instance="coordsvc-1:8080"}', values: '3x98 2x4 3x218' }
      - { series: 'coordsvc_replicas{job="coordsvc", instance="coordsvc-2:8080"}', values: '3x98 2x4 3x218' }
      - { series: 'coordsvc_replicas{job="coordsvc", instance="coordsvc-3:8080"}', values: '3x98 2x4 3x218' }
      - { series: 'coordsvc_own_pauses_total{job="coordsvc", instance="coordsvc-1:8080"}', values: '0x50 1x270' }
      - { series: 'coordsvc_own_pauses_total{job="coordsvc", instance="coordsvc-2:8080"}', values: '0x50 1x270' }
      - { series: 'coordsvc_own_pauses_total{job="coordsvc", instance="coordsvc-3:8080"}', values: '0x50 1x270' }
      - { series: 'process_open_fds{job="coordsvc", instance="coordsvc-1:8080"}', values: '120x320' }
      - { series: 'process_open_fds{job="coordsvc", instance="coordsvc-2:8080"}', values: '120x320' }
      - { series: 'process_open_fds{job="coordsvc", instance="coordsvc-3:8080"}', values: '120x320' }
      - { series: 'process_max_fds{job="coordsvc", instance="coordsvc-1:8080"}', values: '1024x320' }
      - { series: 'process_max_fds{job="coordsvc", instance="coordsvc-2:8080"}', values: '1024x320' }
      - { series: 'process_max_fds{job="coordsvc", instance="coordsvc-3:8080"}', values: '1024x320' }
      - { series: 'coordsvc_part_ready{job="coordsvc", instance="coordsvc-1:8080", part="store"}', values: '1x100 0x2 1x218' }
      - { series: 'coordsvc_part_ready{job="coordsvc", instance="coordsvc-2:8080", part="store"}', values: '1x100 0x2 1x218' }
      - { series: 'coordsvc_part_ready{job="coordsvc", instance="coordsvc-3:8080", part="store"}', values: '1x100 0x2 1x218' }
      - { series: 'coordsvc_part_ready{job="coordsvc", instance="coordsvc-1:8080", part="bus"}', values: '1x100 0x2 1x218' }
      - { series: 'coordsvc_part_ready{job="coordsvc", instance="coordsvc-2:8080", part="bus"}', values: '1x100 0x2 1x218' }
      - { series: 'coordsvc_part_ready{job="coordsvc", instance="coordsvc-3:8080", part="bus"}', values: '1x100 0x2 1x218' }
      - { series: 'coordsvc_part_ready{job="coordsvc", instance="coordsvc-1:8080", part="elector"}', values: '1x100 0x2 1x218' }
      - { series: 'coordsvc_part_ready{job="coordsvc", instance="coordsvc-2:8080", part="elector"}', values: '1x100 0x2 1x218' }
      - { series: 'coordsvc_part_ready{job="coordsvc", instance="coordsvc-3:8080", part="elector"}', values: '1x100 0x2 1x218' }
      - { series: 'coordsvc_crash_detection_suspended{job="coordsvc", instance="coordsvc-1:8080"}', values: '0x100 1x2 0x218' }
      - { series: 'coordsvc_crash_detection_suspended{job="coordsvc", instance="coordsvc-2:8080"}', values: '0x100 1x2 0x218' }
      - { series: 'coordsvc_crash_detection_suspended{job="coordsvc", instance="coordsvc-3:8080"}', values: '0x100 1x2 0x218' }
      - { series: 'coordsvc_bus_messages_total{job="coordsvc", instance="coordsvc-1:8080", result="published"}', values: '0+100x320' }
      - { series: 'coordsvc_bus_messages_total{job="coordsvc", instance="coordsvc-2:8080", result="published"}', values: '0+100x320' }
      - { series: 'coordsvc_bus_messages_total{job="coordsvc", instance="coordsvc-3:8080", result="published"}', values: '0+100x320' }
      - { series: 'coordsvc_bus_messages_total{job="coordsvc", instance="coordsvc-1:8080", result="confirmed"}', values: '0+100x320' }
      - { series: 'coordsvc_bus_messages_total{job="coordsvc", instance="coordsvc-2:8080", result="confirmed"}', values: '0+100x320' }
      - { series: 'coordsvc_bus_messages_total{job="coordsvc", instance="coordsvc-3:8080", result="confirmed"}', values: '0+100x320' }
      - { series: 'coordsvc_bus_messages_total{job="coordsvc", instance="coordsvc-1:8080", result="consumed"}', values: '0+200x320' }
      - { series: 'coordsvc_bus_messages_total{job="coordsvc", instance="coordsvc-2:8080", result="consumed"}', values: '0+200x320' }
      - { series: 'coordsvc_bus_messages_total{job="coordsvc", instance="coordsvc-3:8080", result="consumed"}', values: '0+200x320' }
      - { series: 'coordsvc_bus_messages_total{job="coordsvc", instance="coordsvc-1:8080", result="refused"}', values: '0x320' }
      - { series: 'coordsvc_bus_messages_total{job="coordsvc", instance="coordsvc-2:8080", result="refused"}', values: '0x320' }
      - { series: 'coordsvc_bus_messages_total{job="coordsvc", instance="coordsvc-3:8080", result="refused"}', values: '0x320' }
      - { series: 'coordsvc_bus_messages_total{job="coordsvc", instance="coordsvc-1:8080", result="poison"}', values: '0x320' }
      - { series: 'coordsvc_bus_messages_total{job="coordsvc", instance="coordsvc-2:8080", result="poison"}', values: '0x320' }
      - { series: 'coordsvc_bus_messages_total{job="coordsvc", instance="coordsvc-3:8080", result="poison"}', values: '0x320' }
      - { series: 'coordsvc_bus_messages_total{job="coordsvc", instance="coordsvc-1:8080", result="poison_lost"}', values: '0x320' }
      - { series: 'coordsvc_bus_messages_total{job="coordsvc", instance="coordsvc-2:8080", result="poison_lost"}', values: '0x320' }
      - { series: 'coordsvc_bus_messages_total{job="coordsvc", instance="coordsvc-3:8080", result="poison_lost"}', values: '0x320' }
      - { series: 'coordsvc_store_commit_duration_seconds_bucket{job="coordsvc", instance="coordsvc-1:8080", le="0.01"}', values: '0+90x320' }
      - { series: 'coordsvc_store_commit_duration_seconds_bucket{job="coordsvc", instance="coordsvc-2:8080", le="0.01"}', values: '0+90x320' }
      - { series: 'coordsvc_store_commit_duration_seconds_bucket{job="coordsvc", instance="coordsvc-3:8080", le="0.01"}', values: '0+90x320' }
      - { series: 'coordsvc_store_commit_duration_seconds_bucket{job="coordsvc", instance="coordsvc-1:8080", le="0.5"}', values: '0+100x320' }
      - { series: 'coordsvc_store_commit_duration_seconds_bucket{job="coordsvc", instance="coordsvc-2:8080", le="0.5"}', values: '0+100x320' }
      - { series: 'coordsvc_store_commit_duration_seconds_bucket{job="coordsvc", instance="coordsvc-3:8080", le="0.5"}', values: '0+100x320' }
      - { series: 'coordsvc_store_commit_duration_seconds_bucket{job="coordsvc", instance="coordsvc-1:8080", le="+Inf"}', values: '0+100x320' }
      - { series: 'coordsvc_store_commit_duration_seconds_bucket{job="coordsvc", instance="coordsvc-2:8080", le="+Inf"}', values: '0+100x320' }
      - { series: 'coordsvc_store_commit_duration_seconds_bucket{job="coordsvc", instance="coordsvc-3:8080", le="+Inf"}', values: '0+100x320' }
      - { series: 'coordsvc_orphans_open{job="coordsvc", instance="coordsvc-1:8080", group="orders"}', values: '0x100 4x10 0x210' }
      - { series: 'coordsvc_orphans_open{job="coordsvc", instance="coordsvc-2:8080", group="orders"}', values: '0x100 4x10 0x210' }
      - { series: 'coordsvc_orphans_open{job="coordsvc", instance="coordsvc-3:8080", group="orders"}', values: '0x100 4x10 0x210' }
      - { series: 'coordsvc_peers_stuck{job="coordsvc", instance="coordsvc-1:8080", group="orders"}', values: '0x320' }
      - { series: 'coordsvc_peers_stuck{job="coordsvc", instance="coordsvc-2:8080", group="orders"}', values: '0x320' }
      - { series: 'coordsvc_peers_stuck{job="coordsvc", instance="coordsvc-3:8080", group="orders"}', values: '0x320' }
      - { series: 'coordsvc_peers_flapping{job="coordsvc", instance="coordsvc-1:8080", group="orders"}', values: '0x320' }
      - { series: 'coordsvc_peers_flapping{job="coordsvc", instance="coordsvc-2:8080", group="orders"}', values: '0x320' }
      - { series: 'coordsvc_peers_flapping{job="coordsvc", instance="coordsvc-3:8080", group="orders"}', values: '0x320' }
      - { series: 'coordsvc_peers_overdue{job="coordsvc", instance="coordsvc-1:8080", group="orders"}', values: '0x100 1x4 0x216' }
      - { series: 'coordsvc_peers_overdue{job="coordsvc", instance="coordsvc-2:8080", group="orders"}', values: '0x100 1x4 0x216' }
      - { series: 'coordsvc_peers_overdue{job="coordsvc", instance="coordsvc-3:8080", group="orders"}', values: '0x100 1x4 0x216' }
      - { series: 'coordsvc_events_total{job="coordsvc", instance="coordsvc-1:8080", type="peer.stale"}', values: '0x100 1x220' }
      - { series: 'coordsvc_events_total{job="coordsvc", instance="coordsvc-2:8080", type="peer.stale"}', values: '0x100 1x220' }
      - { series: 'coordsvc_events_total{job="coordsvc", instance="coordsvc-3:8080", type="peer.stale"}', values: '0x100 1x220' }
      - { series: 'coordsvc_events_total{job="coordsvc", instance="coordsvc-1:8080", type="orphan.detected"}', values: '0x100 4x220' }
      - { series: 'coordsvc_events_total{job="coordsvc", instance="coordsvc-2:8080", type="orphan.detected"}', values: '0x100 4x220' }
      - { series: 'coordsvc_events_total{job="coordsvc", instance="coordsvc-3:8080", type="orphan.detected"}', values: '0x100 4x220' }
      - { series: 'coordsvc_events_total{job="coordsvc", instance="coordsvc-1:8080", type="group.mass_staleness"}', values: '0x320' }
      - { series: 'coordsvc_events_total{job="coordsvc", instance="coordsvc-2:8080", type="group.mass_staleness"}', values: '0x320' }
      - { series: 'coordsvc_events_total{job="coordsvc", instance="coordsvc-3:8080", type="group.mass_staleness"}', values: '0x320' }
      - { series: 'coordsvc_events_total{job="coordsvc", instance="coordsvc-1:8080", type="peer.id_conflict"}', values: '0x320' }
      - { series: 'coordsvc_events_total{job="coordsvc", instance="coordsvc-2:8080", type="peer.id_conflict"}', values: '0x320' }
      - { series: 'coordsvc_events_total{job="coordsvc", instance="coordsvc-3:8080", type="peer.id_conflict"}', values: '0x320' }
      - { series: 'coordsvc_events_total{job="coordsvc", instance="coordsvc-1:8080", type="subscription.conflict"}', values: '0x320' }
      - { series: 'coordsvc_events_total{job="coordsvc", instance="coordsvc-2:8080", type="subscription.conflict"}', values: '0x320' }
      - { series: 'coordsvc_events_total{job="coordsvc", instance="coordsvc-3:8080", type="subscription.conflict"}', values: '0x320' }
      - { series: 'coordsvc_events_total{job="coordsvc", instance="coordsvc-1:8080", type="webhook.disabled"}', values: '0x320' }
      - { series: 'coordsvc_events_total{job="coordsvc", instance="coordsvc-2:8080", type="webhook.disabled"}', values: '0x320' }
      - { series: 'coordsvc_events_total{job="coordsvc", instance="coordsvc-3:8080", type="webhook.disabled"}', values: '0x320' }
      - { series: 'coordsvc_elections{job="coordsvc", instance="coordsvc-1:8080", state="held"}', values: '3x320' }
      - { series: 'coordsvc_elections{job="coordsvc", instance="coordsvc-2:8080", state="held"}', values: '3x320' }
      - { series: 'coordsvc_elections{job="coordsvc", instance="coordsvc-3:8080", state="held"}', values: '3x320' }
      - { series: 'coordsvc_elections{job="coordsvc", instance="coordsvc-1:8080", state="expired"}', values: '0x100 1x4 0x216' }
      - { series: 'coordsvc_elections{job="coordsvc", instance="coordsvc-2:8080", state="expired"}', values: '0x100 1x4 0x216' }
      - { series: 'coordsvc_elections{job="coordsvc", instance="coordsvc-3:8080", state="expired"}', values: '0x100 1x4 0x216' }
      - { series: 'coordsvc_heartbeats_total{job="coordsvc", instance="coordsvc-1:8080", outcome="accepted", entrance="http"}', values: '0+1000x320' }
      - { series: 'coordsvc_heartbeats_total{job="coordsvc", instance="coordsvc-2:8080", outcome="accepted", entrance="http"}', values: '0+1000x320' }
      - { series: 'coordsvc_heartbeats_total{job="coordsvc", instance="coordsvc-3:8080", outcome="accepted", entrance="http"}', values: '0+1000x320' }
      - { series: 'coordsvc_heartbeats_total{job="coordsvc", instance="coordsvc-1:8080", outcome="rejected", entrance="http"}', values: '0x100 1x220' }
      - { series: 'coordsvc_heartbeats_total{job="coordsvc", instance="coordsvc-2:8080", outcome="rejected", entrance="http"}', values: '0x100 1x220' }
      - { series: 'coordsvc_heartbeats_total{job="coordsvc", instance="coordsvc-3:8080", outcome="rejected", entrance="http"}', values: '0x100 1x220' }
      - { series: 'http_server_request_duration_seconds_count{job="coordsvc", instance="coordsvc-1:8080", http_route="/v1/heartbeats", method="POST", status="200"}', values: '0+1000x320' }
      - { series: 'http_server_request_duration_seconds_count{job="coordsvc", instance="coordsvc-2:8080", http_route="/v1/heartbeats", method="POST", status="200"}', values: '0+1000x320' }
      - { series: 'http_server_request_duration_seconds_count{job="coordsvc", instance="coordsvc-3:8080", http_route="/v1/heartbeats", method="POST", status="200"}', values: '0+1000x320' }
      - { series: 'http_server_request_duration_seconds_count{job="coordsvc", instance="coordsvc-1:8080", http_route="/v1/claims", method="POST", status="503"}', values: '0+10x320' }
      - { series: 'http_server_request_duration_seconds_count{job="coordsvc", instance="coordsvc-2:8080", http_route="/v1/claims", method="POST", status="503"}', values: '0+10x320' }
      - { series: 'http_server_request_duration_seconds_count{job="coordsvc", instance="coordsvc-3:8080", http_route="/v1/claims", method="POST", status="503"}', values: '0+10x320' }
      - { series: 'http_server_request_duration_seconds_count{job="coordsvc", instance="coordsvc-1:8080", http_route="/readyz", method="GET", status="503"}', values: '0+3000x320' }
      - { series: 'http_server_request_duration_seconds_count{job="coordsvc", instance="coordsvc-2:8080", http_route="/readyz", method="GET", status="503"}', values: '0+3000x320' }
      - { series: 'http_server_request_duration_seconds_count{job="coordsvc", instance="coordsvc-3:8080", http_route="/readyz", method="GET", status="503"}', values: '0+3000x320' }
      - { series: 'http_server_request_duration_seconds_bucket{job="coordsvc", instance="coordsvc-1:8080", http_route="/v1/heartbeats", method="POST", status="200", le="0.1"}', values: '0+998x320' }
      - { series: 'http_server_request_duration_seconds_bucket{job="coordsvc", instance="coordsvc-2:8080", http_route="/v1/heartbeats", method="POST", status="200", le="0.1"}', values: '0+998x320' }
      - { series: 'http_server_request_duration_seconds_bucket{job="coordsvc", instance="coordsvc-3:8080", http_route="/v1/heartbeats", method="POST", status="200", le="0.1"}', values: '0+998x320' }
      - { series: 'http_server_request_duration_seconds_bucket{job="coordsvc", instance="coordsvc-1:8080", http_route="/v1/heartbeats", method="POST", status="200", le="0.25"}', values: '0+1000x320' }
      - { series: 'http_server_request_duration_seconds_bucket{job="coordsvc", instance="coordsvc-2:8080", http_route="/v1/heartbeats", method="POST", status="200", le="0.25"}', values: '0+1000x320' }
      - { series: 'http_server_request_duration_seconds_bucket{job="coordsvc", instance="coordsvc-3:8080", http_route="/v1/heartbeats", method="POST", status="200", le="0.25"}', values: '0+1000x320' }
      - { series: 'http_server_request_duration_seconds_bucket{job="coordsvc", instance="coordsvc-1:8080", http_route="/v1/heartbeats", method="POST", status="200", le="+Inf"}', values: '0+1000x320' }
      - { series: 'http_server_request_duration_seconds_bucket{job="coordsvc", instance="coordsvc-2:8080", http_route="/v1/heartbeats", method="POST", status="200", le="+Inf"}', values: '0+1000x320' }
      - { series: 'http_server_request_duration_seconds_bucket{job="coordsvc", instance="coordsvc-3:8080", http_route="/v1/heartbeats", method="POST", status="200", le="+Inf"}', values: '0+1000x320' }
      - { series: 'coordsvc_dropped_total{job="coordsvc", instance="coordsvc-1:8080", reason="stream_too_slow"}', values: '0x100 1x220' }
      - { series: 'coordsvc_dropped_total{job="coordsvc", instance="coordsvc-2:8080", reason="stream_too_slow"}', values: '0x100 1x220' }
      - { series: 'coordsvc_dropped_total{job="coordsvc", instance="coordsvc-3:8080", reason="stream_too_slow"}', values: '0x100 1x220' }
      - { series: 'coordsvc_dropped_total{job="coordsvc", instance="coordsvc-1:8080", reason="peer_limit"}', values: '0x320' }
      - { series: 'coordsvc_dropped_total{job="coordsvc", instance="coordsvc-2:8080", reason="peer_limit"}', values: '0x320' }
      - { series: 'coordsvc_dropped_total{job="coordsvc", instance="coordsvc-3:8080", reason="peer_limit"}', values: '0x320' }
      - { series: 'coordsvc_dropped_total{job="coordsvc", instance="coordsvc-1:8080", reason="webhook_attempts_exhausted"}', values: '0x320' }
      - { series: 'coordsvc_dropped_total{job="coordsvc", instance="coordsvc-2:8080", reason="webhook_attempts_exhausted"}', values: '0x320' }
      - { series: 'coordsvc_dropped_total{job="coordsvc", instance="coordsvc-3:8080", reason="webhook_attempts_exhausted"}', values: '0x320' }
      - { series: 'coordsvc_webhook_queue_depth{job="coordsvc", instance="coordsvc-1:8080"}', values: '0x100 40x8 0x212' }
      - { series: 'coordsvc_webhook_queue_depth{job="coordsvc", instance="coordsvc-2:8080"}', values: '0x100 40x8 0x212' }
      - { series: 'coordsvc_webhook_queue_depth{job="coordsvc", instance="coordsvc-3:8080"}', values: '0x100 40x8 0x212' }
      - { series: 'coordsvc_webhook_attempts_total{job="coordsvc", instance="coordsvc-1:8080", outcome="success"}', values: '0+20x320' }
      - { series: 'coordsvc_webhook_attempts_total{job="coordsvc", instance="coordsvc-2:8080", outcome="success"}', values: '0+20x320' }
      - { series: 'coordsvc_webhook_attempts_total{job="coordsvc", instance="coordsvc-3:8080", outcome="success"}', values: '0+20x320' }
      - { series: 'coordsvc_webhook_attempts_total{job="coordsvc", instance="coordsvc-1:8080", outcome="bad_status"}', values: '0+2x320' }
      - { series: 'coordsvc_webhook_attempts_total{job="coordsvc", instance="coordsvc-2:8080", outcome="bad_status"}', values: '0+2x320' }
      - { series: 'coordsvc_webhook_attempts_total{job="coordsvc", instance="coordsvc-3:8080", outcome="bad_status"}', values: '0+2x320' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 0m, exp_samples: [] }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 5m, exp_samples: [] }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 10m, exp_samples: [] }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 15m, exp_samples: [] }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 20m, exp_samples: [] }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 25m, exp_samples: [] }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 30m, exp_samples: [] }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 35m, exp_samples: [] }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 40m, exp_samples: [] }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 45m, exp_samples: [] }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 50m, exp_samples: [] }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 55m, exp_samples: [] }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 60m, exp_samples: [] }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 65m, exp_samples: [] }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 70m, exp_samples: [] }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 75m, exp_samples: [] }
      - { expr: 'count_over_time(ALERTS{alertstate="firing"}[80m])', eval_time: 80m, exp_samples: [] }

  - name: No replica answers; Prometheus knows them and reaches none.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x80 0x120 1x120' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x80 0x120 1x120' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x80 0x120 1x120' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m30s, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 22m
        exp_samples:
          - { labels: '{alertname="CoordsvcDown"}', value: 1 }
          - { labels: '{alertname="CoordsvcReplicaDown"}', value: 3 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: The targets are gone altogether, as where they are discovered.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x80 _x120 1x120' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 28m
        exp_samples:
          - { labels: '{alertname="CoordsvcDown"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: One of three replicas does not answer. That two know of one another then is no second alert.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x80 0x120 1x120' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_replicas{job="coordsvc", instance="coordsvc-2:8080"}', values: '3x80 2x120 3x120' }
      - { series: 'coordsvc_replicas{job="coordsvc", instance="coordsvc-3:8080"}', values: '3x80 2x120 3x120' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m30s, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 22m
        exp_samples:
          - { labels: '{alertname="CoordsvcReplicaDown"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: All three answer, and one of them knows of two only.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_replicas{job="coordsvc", instance="coordsvc-1:8080"}', values: '3x80 2x120 3x120' }
      - { series: 'coordsvc_replicas{job="coordsvc", instance="coordsvc-2:8080"}', values: '3x80 3x120 3x120' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 21m30s, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 23m
        exp_samples:
          - { labels: '{alertname="CoordsvcReplicaMissing"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: Nobody leads.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_leader{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x80 0x120 1x120' }
      - { series: 'coordsvc_leader{job="coordsvc", instance="coordsvc-2:8080"}', values: '0x80 0x120 0x120' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m30s, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 21m30s
        exp_samples:
          - { labels: '{alertname="CoordsvcNoLeader"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: Two lead for longer than scrapes at different instants could make it seem.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_leader{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x80 1x120 1x120' }
      - { series: 'coordsvc_leader{job="coordsvc", instance="coordsvc-2:8080"}', values: '0x80 1x120 0x120' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m45s, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 22m
        exp_samples:
          - { labels: '{alertname="CoordsvcTwoLeaders"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: A new leader every minute.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_epoch{job="coordsvc", instance="coordsvc-1:8080"}', values: '7x80 8x4 9x4 10x4 11x4 12x4 13x4 14x4 15x4 16x4 17x4 17x200' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 23m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 28m
        exp_samples:
          - { labels: '{alertname="CoordsvcLeaderFlapping"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: A replica stands still every few minutes.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_own_pauses_total{job="coordsvc", instance="coordsvc-1:8080"}', values: '0x80 1x10 2x10 3x10 4x10 5x160' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="CoordsvcPauses"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: Connections pile up.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'process_open_fds{job="coordsvc", instance="coordsvc-1:8080"}', values: '100x80 950x120 100x120' }
      - { series: 'process_max_fds{job="coordsvc", instance="coordsvc-1:8080"}', values: '1000x320' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 24m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 26m
        exp_samples:
          - { labels: '{alertname="CoordsvcFileDescriptors"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: The store cannot be used.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_part_ready{job="coordsvc", instance="coordsvc-1:8080", part="store"}', values: '1x80 0x120 1x120' }
      - { series: 'coordsvc_part_ready{job="coordsvc", instance="coordsvc-1:8080", part="bus"}', values: '1x80 1x120 1x120' }
      - { series: 'coordsvc_part_ready{job="coordsvc", instance="coordsvc-1:8080", part="elector"}', values: '1x80 1x120 1x120' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m45s, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 22m
        exp_samples:
          - { labels: '{alertname="CoordsvcStoreNotReady"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: The store fills up.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x360' }
      - { series: 'coordsvc_store_used_percent{job="coordsvc", instance="coordsvc-1:8080"}', values: '69x80 70x80 5x200' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 19m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 25m
        exp_samples:
          - { labels: '{alertname="CoordsvcStoreFilling"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 85m, exp_samples: [] }

  - name: The database lost acknowledged changes.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x360' }
      - { series: 'coordsvc_events_total{job="coordsvc", instance="coordsvc-1:8080", type="store.rolled_back"}', values: '0x80 1x280' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 19m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 22m
        exp_samples:
          - { labels: '{alertname="CoordsvcStoreRolledBack"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 85m, exp_samples: [] }

  - name: The bus cannot be used.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_part_ready{job="coordsvc", instance="coordsvc-1:8080", part="store"}', values: '1x80 1x120 1x120' }
      - { series: 'coordsvc_part_ready{job="coordsvc", instance="coordsvc-1:8080", part="bus"}', values: '1x80 0x120 1x120' }
      - { series: 'coordsvc_part_ready{job="coordsvc", instance="coordsvc-1:8080", part="elector"}', values: '1x80 1x120 1x120' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m45s, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 22m
        exp_samples:
          - { labels: '{alertname="CoordsvcBusNotReady"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: The elector cannot be used.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_part_ready{job="coordsvc", instance="coordsvc-1:8080", part="store"}', values: '1x80 1x120 1x120' }
      - { series: 'coordsvc_part_ready{job="coordsvc", instance="coordsvc-1:8080", part="bus"}', values: '1x80 1x120 1x120' }
      - { series: 'coordsvc_part_ready{job="coordsvc", instance="coordsvc-1:8080", part="elector"}', values: '1x80 0x120 1x120' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m45s, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 22m
        exp_samples:
          - { labels: '{alertname="CoordsvcElectorNotReady"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: The token file cannot be used.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_part_ready{job="coordsvc", instance="coordsvc-1:8080", part="store"}', values: '1x80 1x120 1x120' }
      - { series: 'coordsvc_part_ready{job="coordsvc", instance="coordsvc-1:8080", part="bus"}', values: '1x80 1x120 1x120' }
      - { series: 'coordsvc_part_ready{job="coordsvc", instance="coordsvc-1:8080", part="elector"}', values: '1x320' }
      - { series: 'coordsvc_part_ready{job="coordsvc", instance="coordsvc-1:8080", part="tokens"}', values: '1x80 0x120 1x120' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m45s, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 22m
        exp_samples:
          - { labels: '{alertname="CoordsvcTokenFileNotReady"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: The key file cannot be used.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'coordsvc_part_ready{job="coordsvc", instance="coordsvc-1:8080", part="keys"}', values: '1x80 0x120 1x120' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m45s, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 22m
        exp_samples:
          - { labels: '{alertname="CoordsvcKeyFileNotReady"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: The leader does not hear the bus.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_crash_detection_suspended{job="coordsvc", instance="coordsvc-1:8080"}', values: '0x80 1x120 0x120' }
      - { series: 'coordsvc_crash_detection_suspended{job="coordsvc", instance="coordsvc-2:8080"}', values: '0x80 0x120 0x120' }
      - { series: 'coordsvc_bus_info{job="coordsvc", instance="coordsvc-1:8080", kind="kafka"}', values: '1x320' }
    alert_rule_test:
      - alertname: CoordsvcCrashDetectionSuspended
        eval_time: 22m
        exp_alerts:
          - exp_labels: { job: coordsvc, severity: critical }
            exp_annotations:
              summary: coordsvc notices no crashes of workers on the bus.
              description: coordsvc does not reach kafka, so its workers do not turn stale until it is back.
              runbook_url: docs/runbooks.md#coordsvccrashdetectionsuspended
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m45s, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 22m
        exp_samples:
          - { labels: '{alertname="CoordsvcCrashDetectionSuspended"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: Crash detection is suspended.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'coordsvc_service_alarms{job="coordsvc", instance="coordsvc-1:8080", type="detection.suspended"}', values: '0x80 1x120 0x120' }
    alert_rule_test:
      - alertname: CoordsvcCrashesGoUnnoticed
        eval_time: 22m
        exp_alerts:
          - exp_labels: { job: coordsvc, severity: critical }
            exp_annotations:
              summary: coordsvc notices no crashes.
              description: Crash detection of coordsvc is suspended. `coordsvc status` names the cause.
              runbook_url: docs/runbooks.md#coordsvccrashesgounnoticed
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 19m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 22m
        exp_samples:
          - { labels: '{alertname="CoordsvcCrashesGoUnnoticed"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: A chat is broken.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'coordsvc_service_alarms{job="coordsvc", instance="coordsvc-1:8080", type="webhook.broken"}', values: '0x80 1x120 0x120' }
    alert_rule_test:
      - alertname: CoordsvcWebhookBroken
        eval_time: 22m
        exp_alerts:
          - exp_labels: { job: coordsvc, severity: critical }
            exp_annotations:
              summary: Alarms of coordsvc don't reach a chat or a pager.
              description: 1 webhooks for people of coordsvc are broken. `coordsvc webhook list` shows them.
              runbook_url: docs/runbooks.md#coordsvcwebhookbroken
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 19m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 22m
        exp_samples:
          - { labels: '{alertname="CoordsvcWebhookBroken"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: A queue loses three of its consumers, and a job hangs.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'coordsvc_peers_missing{job="coordsvc", instance="coordsvc-1:8080", group="orders"}', values: '0x80 3x120 0x120' }
      - { series: 'coordsvc_group_alarms{job="coordsvc", instance="coordsvc-1:8080", group="jobs", alarm="subscription.orphaned"}', values: '0x80 1x120 0x120' }
      - { series: 'coordsvc_group_alarms{job="coordsvc", instance="coordsvc-1:8080", group="orders", alarm="subscription.understaffed"}', values: '0x80 3x120 0x120' }
    alert_rule_test:
      - alertname: CoordsvcWorkersMissing
        eval_time: 22m
        exp_alerts:
          - exp_labels: { group: orders, job: coordsvc, severity: critical }
            exp_annotations:
              summary: 3 workers of orders are missing.
              description: The group orders has fewer workers than its min_workers.
              dashboard_path: /groups?group=orders
              runbook_url: docs/runbooks.md#coordsvcworkersmissing
      - alertname: CoordsvcAlarm
        eval_time: 27m
        exp_alerts:
          - exp_labels: { alarm: subscription.orphaned, group: jobs, job: coordsvc, severity: critical }
            exp_annotations:
              summary: Work of jobs is not getting done.
              description: "The alarm subscription.orphaned is open. `coordsvc status jobs` gives the cause."
              dashboard_path: /groups?group=jobs
              runbook_url: docs/runbooks.md#coordsvcalarm
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 19m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 27m
        exp_samples:
          - { labels: '{alertname="CoordsvcWorkersMissing"}', value: 1 }
          - { labels: '{alertname="CoordsvcAlarm"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: Three messages that nobody can read. What is consumed and refused beside is none of its business.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_bus_messages_total{job="coordsvc", instance="coordsvc-1:8080", result="poison"}', values: '0x80 3x240' }
      - { series: 'coordsvc_bus_messages_total{job="coordsvc", instance="coordsvc-1:8080", result="consumed"}', values: '0x80 0+100x120 12000x120' }
      - { series: 'coordsvc_bus_messages_total{job="coordsvc", instance="coordsvc-1:8080", result="refused"}', values: '0x80 0+1x120 120x120' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 21m
        exp_samples:
          - { labels: '{alertname="CoordsvcPoison"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: Commits take a second.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_store_commit_duration_seconds_bucket{job="coordsvc", instance="coordsvc-1:8080", le="0.5"}', values: '0x80 0+1x120 120x120' }
      - { series: 'coordsvc_store_commit_duration_seconds_bucket{job="coordsvc", instance="coordsvc-1:8080", le="1"}', values: '0x80 0+10x120 1200x120' }
      - { series: 'coordsvc_store_commit_duration_seconds_bucket{job="coordsvc", instance="coordsvc-1:8080", le="+Inf"}', values: '0x80 0+10x120 1200x120' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 24m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 31m
        exp_samples:
          - { labels: '{alertname="CoordsvcSlowCommits"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: Half a group falls silent.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_events_total{job="coordsvc", instance="coordsvc-1:8080", type="group.mass_staleness"}', values: '0x80 1x240' }
      - { series: 'coordsvc_events_total{job="coordsvc", instance="coordsvc-1:8080", type="peer.stale"}', values: '0x80 8x240' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 21m
        exp_samples:
          - { labels: '{alertname="CoordsvcMassStaleness"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: A declared subscription is not served.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'coordsvc_subscriptions_unserved{job="coordsvc", instance="coordsvc-1:8080", group="orders"}', values: '0x80 1x120 0x120' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 21m
        exp_samples:
          - { labels: '{alertname="CoordsvcSubscriptionsUnserved"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: A subscription is stalled.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'coordsvc_subscriptions_stalled{job="coordsvc", instance="coordsvc-1:8080", group="orders"}', values: '0x80 1x120 0x120' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 21m
        exp_samples:
          - { labels: '{alertname="CoordsvcSubscriptionsStalled"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: A version is failing.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'coordsvc_rollouts_failing{job="coordsvc", instance="coordsvc-1:8080", group="orders"}', values: '0x80 1x120 0x120' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 21m
        exp_samples:
          - { labels: '{alertname="CoordsvcRolloutFailing"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: Checkpoints have gone back, and others are refused.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'coordsvc_checkpoints_rewound{job="coordsvc", instance="coordsvc-1:8080", group="orders"}', values: '0x80 6x120 0x120' }
      - { series: 'coordsvc_checkpoints_unsaved{job="coordsvc", instance="coordsvc-1:8080", group="stock"}', values: '0x80 4x120 0x120' }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 21m
        exp_samples:
          - { labels: '{alertname="CoordsvcCheckpointsRewound"}', value: 1 }
          - { labels: '{alertname="CoordsvcCheckpointsUnsaved"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: A long and clean rollout always has orphans.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'coordsvc_orphans_open{job="coordsvc", instance="coordsvc-1:8080", group="orders"}', values: '3x320' }
      - { series: 'coordsvc_group_health{job="coordsvc", instance="coordsvc-1:8080", group="orders", health="changing"}', values: '1x320' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 30m, exp_samples: [] }

  - name: A subscription is far behind.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'coordsvc_subscription_behind_seconds{job="coordsvc", instance="coordsvc-1:8080", group="orders", subscription="eu/new mail"}', values: '0x80 1200x120 0x120' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 34m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 37m
        exp_samples:
          - { labels: '{alertname="CoordsvcSubscriptionBehind"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }
    alert_rule_test:
      - eval_time: 37m
        alertname: CoordsvcSubscriptionBehind
        exp_alerts:
          - exp_labels: { severity: warning, job: coordsvc, group: orders, subscription: eu/new mail }
            exp_annotations:
              summary: eu/new mail of orders is over 15 minutes behind.
              description: Its worker reports that it is 20m 0s behind.
              runbook_url: docs/runbooks.md#coordsvcsubscriptionbehind
              dashboard_path: /subscriptions/eu%2Fnew%20mail?group=orders

  - name: A peer is stuck.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_peers_stuck{job="coordsvc", instance="coordsvc-1:8080", group="orders"}', values: '0x80 1x120 0x120' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m45s, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 22m
        exp_samples:
          - { labels: '{alertname="CoordsvcPeersStuck"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: A peer flaps.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_peers_flapping{job="coordsvc", instance="coordsvc-1:8080", group="orders"}', values: '0x80 1x120 0x120' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m45s, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 22m
        exp_samples:
          - { labels: '{alertname="CoordsvcPeersFlapping"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: A peer works past its deadline.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_peers_overdue{job="coordsvc", instance="coordsvc-1:8080", group="orders"}', values: '0x80 1x120 0x120' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 21m45s, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 23m
        exp_samples:
          - { labels: '{alertname="CoordsvcPeersOverdue"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: Two processes under one id.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_events_total{job="coordsvc", instance="coordsvc-1:8080", type="peer.id_conflict"}', values: '0x80 1x240' }
      - { series: 'coordsvc_events_total{job="coordsvc", instance="coordsvc-1:8080", type="subscription.conflict_resolved"}', values: '0x80 1x240' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 21m
        exp_samples:
          - { labels: '{alertname="CoordsvcConflict"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: A lease ran out and nobody acquires it.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_elections{job="coordsvc", instance="coordsvc-1:8080", state="expired"}', values: '0x80 1x120 0x120' }
      - { series: 'coordsvc_elections{job="coordsvc", instance="coordsvc-1:8080", state="held"}', values: '1x80 0x120 1x120' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 21m45s, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 23m
        exp_samples:
          - { labels: '{alertname="CoordsvcElectionExpired"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: A worker sends what cannot be accepted, for ever.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_heartbeats_total{job="coordsvc", instance="coordsvc-1:8080", outcome="rejected", entrance="http"}', values: '0x80 0+1x120 120x120' }
      - { series: 'coordsvc_heartbeats_total{job="coordsvc", instance="coordsvc-1:8080", outcome="accepted", entrance="http"}', values: '0x80 0+100x120 12000x120' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 24m30s, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 26m
        exp_samples:
          - { labels: '{alertname="CoordsvcHeartbeatsRejected"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: One request in eleven fails. That readiness says no is no failure.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'http_server_request_duration_seconds_count{job="coordsvc", instance="coordsvc-1:8080", http_route="/v1/claims", method="POST", status="503"}', values: '0x80 0+1x120 120x120' }
      - { series: 'http_server_request_duration_seconds_count{job="coordsvc", instance="coordsvc-1:8080", http_route="/v1/heartbeats", method="POST", status="200"}', values: '0+10x320' }
      - { series: 'http_server_request_duration_seconds_count{job="coordsvc", instance="coordsvc-1:8080", http_route="/readyz", method="GET", status="503"}', values: '0+9x320' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 24m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 31m
        exp_samples:
          - { labels: '{alertname="CoordsvcServerErrors"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: Heartbeats take half a second, beside held ones that always wait.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'http_server_request_duration_seconds_bucket{job="coordsvc", instance="coordsvc-1:8080", http_route="/v1/heartbeats", method="POST", status="200", le="0.25"}', values: '0x80 0+1x120 120x120' }
      - { series: 'http_server_request_duration_seconds_bucket{job="coordsvc", instance="coordsvc-1:8080", http_route="/v1/heartbeats", method="POST", status="200", le="0.5"}', values: '0x80 0+10x120 1200x120' }
      - { series: 'http_server_request_duration_seconds_bucket{job="coordsvc", instance="coordsvc-1:8080", http_route="/v1/heartbeats", method="POST", status="200", le="+Inf"}', values: '0x80 0+10x120 1200x120' }
      - { series: 'http_server_request_duration_seconds_bucket{job="coordsvc", instance="coordsvc-1:8080", http_route="/v1/heartbeats/held", method="POST", status="200", le="0.25"}', values: '0x320' }
      - { series: 'http_server_request_duration_seconds_bucket{job="coordsvc", instance="coordsvc-1:8080", http_route="/v1/heartbeats/held", method="POST", status="200", le="0.5"}', values: '0x320' }
      - { series: 'http_server_request_duration_seconds_bucket{job="coordsvc", instance="coordsvc-1:8080", http_route="/v1/heartbeats/held", method="POST", status="200", le="+Inf"}', values: '0+10x320' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 24m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 31m
        exp_samples:
          - { labels: '{alertname="CoordsvcSlowHeartbeats"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: Many readers are cut.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_dropped_total{job="coordsvc", instance="coordsvc-1:8080", reason="stream_too_slow"}', values: '0x80 12x240' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 21m
        exp_samples:
          - { labels: '{alertname="CoordsvcStreamsCut"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: A limit is reached.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_dropped_total{job="coordsvc", instance="coordsvc-1:8080", reason="peer_limit"}', values: '0x80 3x240' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 21m
        exp_samples:
          - { labels: '{alertname="CoordsvcDropped"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: A receiver is away, and events go on.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_webhook_queue_depth{job="coordsvc", instance="coordsvc-1:8080"}', values: '2x80 2+1x120 0x120' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 28m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 38m
        exp_samples:
          - { labels: '{alertname="CoordsvcWebhookQueueGrowing"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: Most attempts fail.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_webhook_attempts_total{job="coordsvc", instance="coordsvc-1:8080", outcome="bad_status"}', values: '0x80 0+3x120 360x120' }
      - { series: 'coordsvc_webhook_attempts_total{job="coordsvc", instance="coordsvc-1:8080", outcome="success"}', values: '0x80 0+1x120 120x120' }
      - { series: 'coordsvc_webhook_attempts_total{job="coordsvc", instance="coordsvc-1:8080", outcome="cut"}', values: '0x80 0+50x120 6000x120' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 29m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 33m
        exp_samples:
          - { labels: '{alertname="CoordsvcWebhooksFailing"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: A delivery is given up.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_dropped_total{job="coordsvc", instance="coordsvc-1:8080", reason="webhook_attempts_exhausted"}', values: '0x80 2x240' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 21m
        exp_samples:
          - { labels: '{alertname="CoordsvcWebhookDeliveriesDead"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }

  - name: A webhook is disabled.
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="coordsvc-1:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-2:8080"}', values: '1x320' }
      - { series: 'up{job="coordsvc", instance="coordsvc-3:8080"}', values: '1x320' }
      - { series: 'coordsvc_events_total{job="coordsvc", instance="coordsvc-1:8080", type="webhook.disabled"}', values: '0x80 1x240' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: [] }
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 21m
        exp_samples:
          - { labels: '{alertname="CoordsvcWebhookDisabled"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 80m, exp_samples: [] }
  # What an operator reads: the words are filled in from labels and values.
  - name: What the alerts say
    interval: 15s
    input_series:
      - { series: 'coordsvc_dropped_total{job="coordsvc", instance="coordsvc-1:8080", reason="peer_limit"}', values: '0x40 10x40' }
      - { series: 'up{job="another"}', values: '1x80' }
    alert_rule_test:
      - alertname: CoordsvcDropped
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning, job: coordsvc, reason: peer_limit }
            exp_annotations:
              summary: "coordsvc reached a limit: peer_limit."
              description: coordsvc refused or dropped 10 within ten minutes, reason peer_limit.
              runbook_url: docs/runbooks.md#coordsvcdropped
      - alertname: CoordsvcDown
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: No replica of coordsvc can be scraped.
              description: Prometheus reaches no replica of any job called coordsvc…. Crashes go undetected, and nothing is handed over.
              runbook_url: docs/runbooks.md#coordsvcdown

  - name: the operator names the job after the Service, in every namespace
    interval: 15s
    input_series:
      - { series: 'up{job="prod-coordsvc-replicas", namespace="staging", instance="staging:8080"}', values: '1x80' }
      - { series: 'coordsvc_leader{job="prod-coordsvc-replicas", namespace="staging", instance="staging:8080"}', values: '1x80' }
      - { series: 'coordsvc_replicas{job="prod-coordsvc-replicas", namespace="staging", instance="staging:8080"}', values: '1x80' }
      - { series: 'up{job="prod-coordsvc-replicas", namespace="production", instance="production:8080"}', values: '1x80' }
      - { series: 'coordsvc_leader{job="prod-coordsvc-replicas", namespace="production", instance="production:8080"}', values: '1x80' }
      - { series: 'coordsvc_replicas{job="prod-coordsvc-replicas", namespace="production", instance="production:8080"}', values: '1x80' }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 20m, exp_samples: [] }

  - name: one change of leader raises the epoch by any amount
    interval: 15s
    input_series:
      - { series: 'up{job="coordsvc", instance="a:8080"}', values: '1x80' }
      - { series: 'coordsvc_epoch{job="coordsvc", instance="a:8080"}', values: '7x60 309000000000x20' }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 20m, exp_samples: [] }
