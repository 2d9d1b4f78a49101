# Alerts on what coordsvc exports at /metrics. docs/runbooks.md has a section for each.
#
# Scrape each replica at its own address, at least every 15 s. Use one job for each cluster. Its name must begin with
# "coordsvc", or be that of the chart's Service. Clusters in different namespaces may share a job. The rules take the
# maximum of group counts, and the sum of the replicas' counters. Set Prometheus' external label coordsvc_url to the
# service's URL, without a slash at its end: each runbook_url then opens its page. dashboard_path is relative to it.
groups:
  - name: coordsvc-replicas
    rules:
      # No replica answers, so crashes go undetected.
      - alert: CoordsvcDown
        expr: sum by (job, namespace) (up{job=~"coordsvc.*|.*coordsvc.*-replicas"}) == 0 or absent(up{job=~"coordsvc.*|.*coordsvc.*-replicas"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No replica of coordsvc can be scraped.
          description: Prometheus reaches no replica of {{ or $labels.job "any job called coordsvc…" }}. Crashes go undetected, and nothing is handed over.
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcdown"

      # The other replicas continue, with less redundancy.
      - alert: CoordsvcReplicaDown
        expr: up{job=~"coordsvc.*|.*coordsvc.*-replicas"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Replica {{ $labels.instance }} of coordsvc cannot be scraped.
          description: Prometheus does not reach {{ $labels.instance }} of {{ $labels.job }}.
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcreplicadown"

      # A process runs, but not as one of the cluster. The embedded store shows 0 and is left out.
      - alert: CoordsvcReplicaMissing
        expr: min by (job, namespace) (coordsvc_replicas > 0) < count by (job, namespace) (up{job=~"coordsvc.*|.*coordsvc.*-replicas"} == 1)
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: A replica of coordsvc is not registered in its cluster.
          description: A replica of {{ $labels.job }} knows of {{ $value }} replicas, itself included; more than that answer Prometheus.
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcreplicamissing"

      # Without a leader: no events, no webhooks, no claims.
      - alert: CoordsvcNoLeader
        expr: max by (job, namespace) (coordsvc_leader) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: No replica of coordsvc leads.
          description: The replicas of {{ $labels.job }} answer, and none of them leads. A change of leader takes seconds.
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcnoleader"

      # One cluster cannot have two leaders, so these replicas use different stores.
      - alert: CoordsvcTwoLeaders
        expr: sum by (job, namespace) (coordsvc_leader) > 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Several replicas of coordsvc lead at once.
          description: "{{ $value }} replicas of {{ $labels.job }} lead. Each decides separately, and webhooks are called twice."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvctwoleaders"

      # A rollout of three replicas changes the leader three times at most.
      - alert: CoordsvcLeaderFlapping
        expr: changes((max by (job, namespace) (coordsvc_epoch) > 0)[15m:15s]) > 4
        labels: { severity: warning }
        annotations:
          summary: The leader of coordsvc changes repeatedly.
          description: "{{ $labels.job }} had {{ $value }} changes of leader within 15 minutes."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcleaderflapping"

      # Each pause extends the peers' timeouts, so crashes are detected late.
      - alert: CoordsvcPauses
        expr: increase(coordsvc_own_pauses_total[15m]) > 2
        labels: { severity: warning }
        annotations:
          summary: Replica {{ $labels.instance }} of coordsvc is paused repeatedly.
          description: "{{ $labels.instance }} was paused {{ printf \"%.0f\" $value }} times within 15 minutes. After each, crashes are noticed later."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcpauses"

      - alert: CoordsvcFileDescriptors
        expr: process_open_fds{job=~"coordsvc.*|.*coordsvc.*-replicas"} / process_max_fds{job=~"coordsvc.*|.*coordsvc.*-replicas"} > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Replica {{ $labels.instance }} of coordsvc runs out of file descriptors.
          description: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors. At 100 % it accepts no connections."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcfiledescriptors"

  - name: coordsvc-parts
    rules:
      # Durable calls answer 503.
      - alert: CoordsvcStoreNotReady
        expr: coordsvc_part_ready{part="store"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The store of {{ $labels.instance }} cannot be used.
          description: Changes and new workers get 503 from {{ $labels.instance }}. Reads and unchanged heartbeats succeed while it leads.
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcstorenotready"

      - alert: CoordsvcStoreFilling
        expr: >-
          max by (job, namespace) (coordsvc_store_used_percent) >= 70
          or max by (job, namespace) (coordsvc_service_alarms{type="store.filling"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The store of coordsvc is filling up.
          description: The store of {{ $labels.job }} is close to its limit, or its disk is nearly full.
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcstorefilling"

      - alert: CoordsvcStoreRolledBack
        expr: sum by (job, namespace) (increase(coordsvc_events_total{type="store.rolled_back"}[1h])) > 0
        labels: { severity: warning }
        annotations:
          summary: The database of coordsvc lost acknowledged changes.
          description: The event store.rolled_back of {{ $labels.job }} has the time in lost_since.
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcstorerolledback"

      - alert: CoordsvcBusNotReady
        expr: coordsvc_part_ready{part="bus"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The bus of {{ $labels.instance }} cannot be used.
          description: >-
            The leader {{ $labels.instance }} misses messages from
            {{ with printf "coordsvc_bus_info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "kind" }}{{ else }}the bus{{ end }}.
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcbusnotready"

      - alert: CoordsvcElectorNotReady
        expr: coordsvc_part_ready{part="elector"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot be elected."
          description: "{{ $labels.instance }} cannot lead when the leader ends."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcelectornotready"

      # A token that was removed from the file is still accepted.
      - alert: CoordsvcTokenFileNotReady
        expr: coordsvc_part_ready{part="tokens"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The token file of {{ $labels.instance }} cannot be used.
          description: The last valid version stays in force at {{ $labels.instance }}. Later changes are ignored.
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvctokenfilenotready"

      - alert: CoordsvcKeyFileNotReady
        expr: coordsvc_part_ready{part="keys"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The key file of {{ $labels.instance }} cannot be used.
          description: The last valid keys stay in use at {{ $labels.instance }}. It would not start again.
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvckeyfilenotready"

      # No worker on the bus turns stale meanwhile.
      - alert: CoordsvcCrashDetectionSuspended
        expr: max by (job, namespace) (coordsvc_crash_detection_suspended) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: coordsvc notices no crashes of workers on the bus.
          description: >-
            {{ $labels.job }} does not reach
            {{ with printf "coordsvc_bus_info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}{{ first . | label "kind" }}{{ else }}the bus{{ end }},
            so its workers do not turn stale until it is back.
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvccrashdetectionsuspended"

      # No `for`: the service has waited for a minute already. While leaders keep changing, a scrape may find none.
      - alert: CoordsvcCrashesGoUnnoticed
        expr: max by (job, namespace) (max_over_time(coordsvc_service_alarms{type="detection.suspended"}[1m])) > 0
        labels: { severity: critical }
        annotations:
          summary: coordsvc notices no crashes.
          description: "Crash detection of {{ $labels.job }} is suspended. `coordsvc status` names the cause."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvccrashesgounnoticed"

      # A worker's mistake, or foreign messages.
      - alert: CoordsvcPoison
        expr: sum by (job, namespace, result) (increase(coordsvc_bus_messages_total{result=~"poison|poison_lost"}[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: coordsvc could not read messages on the bus.
          description: "{{ printf \"%.0f\" $value }} messages within ten minutes were refused ({{ $labels.result }}) by {{ $labels.job }}."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcpoison"

      # Durable answers wait for the disk, or for Consul.
      - alert: CoordsvcSlowCommits
        expr: histogram_quantile(0.9, sum by (job, namespace, instance, le) (rate(coordsvc_store_commit_duration_seconds_bucket[5m]))) > 0.5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The store of {{ $labels.instance }} is slow.
          description: One commit in ten takes longer than {{ $value | humanizeDuration }} at {{ $labels.instance }}.
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcslowcommits"

  - name: coordsvc-peers
    rules:
      # Any alarm that has no rule of its own. No `for`: the service has waited for alert_after already.
      - alert: CoordsvcAlarm
        expr: >-
          max by (job, namespace, group, alarm) (coordsvc_group_alarms{alarm!~
          "subscription[.](unserved|understaffed|stalled|rewound|unsaved|stuck|overdue|conflict)|rollout[.]failing"}) > 0
        labels: { severity: critical }
        annotations:
          summary: Work of {{ $labels.group }} is not getting done.
          description: "The alarm {{ $labels.alarm }} is open. `coordsvc status {{ $labels.group }}` gives the cause."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcalarm"
          dashboard_path: /groups?group={{ $labels.group | urlquery }}

      # Half a group at once: the network rather than the peers.
      - alert: CoordsvcMassStaleness
        expr: max by (job, namespace) (increase(coordsvc_events_total{type="group.mass_staleness"}[10m])) > 0
        labels: { severity: critical }
        annotations:
          summary: At least half of a group timed out at once.
          description: At least half of a group's four or more healthy peers turned stale within one heartbeat timeout at {{ $labels.job }}. Their orphans are held for one timeout.
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcmassstaleness"

      - alert: CoordsvcWorkersMissing
        expr: max by (job, namespace, group) (coordsvc_peers_missing) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} workers of {{ $labels.group }} are missing."
          description: The group {{ $labels.group }} has fewer workers than its min_workers.
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcworkersmissing"
          dashboard_path: /groups?group={{ $labels.group | urlquery }}

      # No `for`: the service has waited for the workload's alert_after already.
      - alert: CoordsvcSubscriptionsUnserved
        expr: max by (job, namespace, group) (coordsvc_subscriptions_unserved) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} subscriptions of {{ $labels.group }} are without a worker."
          description: "No worker runs {{ $value }} declared subscriptions of the group {{ $labels.group }}. `coordsvc workload show` shows the cause."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcsubscriptionsunserved"
          dashboard_path: /subscriptions?group={{ $labels.group | urlquery }}

      - alert: CoordsvcSubscriptionsStalled
        expr: max by (job, namespace, group) (coordsvc_subscriptions_stalled) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} subscriptions of {{ $labels.group }} are stalled."
          description: "{{ $value }} subscriptions of the group {{ $labels.group }} are behind, and their positions do not move."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcsubscriptionsstalled"
          dashboard_path: /subscriptions?group={{ $labels.group | urlquery }}

      - alert: CoordsvcRolloutFailing
        expr: max by (job, namespace, group) (coordsvc_rollouts_failing) > 0
        labels: { severity: critical }
        annotations:
          summary: "The new version of {{ $labels.group }} is failing."
          description: "Subscriptions of the group {{ $labels.group }} keep failing on its new version, and worked on the old one. Undo the rollout."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcrolloutfailing"
          dashboard_path: /groups?group={{ $labels.group | urlquery }}

      - alert: CoordsvcCheckpointsRewound
        expr: max by (job, namespace, group) (coordsvc_checkpoints_rewound) > 0
        labels: { severity: critical }
        annotations:
          summary: "Checkpoints of {{ $labels.group }} have gone back."
          description: "The store was restored or emptied, so {{ $value }} subscriptions of the group {{ $labels.group }} repeat their work. Undo that, or accept it."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvccheckpointsrewound"
          dashboard_path: /groups?group={{ $labels.group | urlquery }}

      - alert: CoordsvcCheckpointsUnsaved
        expr: max by (job, namespace, group) (coordsvc_checkpoints_unsaved) > 0
        labels: { severity: critical }
        annotations:
          summary: "Checkpoints of {{ $labels.group }} are not stored."
          description: "A limit refuses the saves of {{ $value }} subscriptions of the group {{ $labels.group }}. Each starts from nothing at its next move."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvccheckpointsunsaved"
          dashboard_path: /groups?group={{ $labels.group | urlquery }}

      - alert: CoordsvcSubscriptionBehind
        expr: max by (job, namespace, group, subscription) (coordsvc_subscription_behind_seconds) > 900
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.subscription }} of {{ $labels.group }} is over 15 minutes behind."
          description: "Its worker reports that it is {{ $value | humanizeDuration }} behind."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcsubscriptionbehind"
          dashboard_path: '/subscriptions/{{ $labels.subscription | urlquery | reReplaceAll "[+]" "%20" }}?group={{ $labels.group | urlquery }}'

      - alert: CoordsvcPeersStuck
        expr: max by (job, namespace, group) (coordsvc_peers_stuck) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} peers of {{ $labels.group }} are stuck."
          description: "{{ $value }} peers of the group {{ $labels.group }} have work in flight and make no progress. They still send heartbeats, so they keep their work."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcpeersstuck"

      - alert: CoordsvcPeersFlapping
        expr: max by (job, namespace, group) (coordsvc_peers_flapping) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} peers of {{ $labels.group }} flap."
          description: "{{ $value }} peers of the group {{ $labels.group }} repeatedly turned stale and recovered. Their orphans are held for longer each time."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcpeersflapping"

      - alert: CoordsvcPeersOverdue
        expr: max by (job, namespace, group) (coordsvc_peers_overdue) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} peers of {{ $labels.group }} are past their drain deadline."
          description: "{{ $value }} peers of the group {{ $labels.group }} should be gone and still report work. Their successors wait for them."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcpeersoverdue"

      # Two processes do the same work, or use the same id.
      - alert: CoordsvcConflict
        expr: max by (job, namespace, type) (increase(coordsvc_events_total{type=~"peer[.]id_conflict|subscription[.]conflict"}[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: Two peers do the same work, or use the same id.
          description: "{{ $labels.job }} emitted {{ $labels.type }} within the last ten minutes."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcconflict"
          dashboard_path: /subscriptions?group={{ $labels.group | urlquery }}

      - alert: CoordsvcElectionExpired
        expr: max by (job, namespace) (coordsvc_elections{state="expired"}) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} elections of workers have no holder."
          description: The leases of {{ $value }} elections at {{ $labels.job }} ran out, and no worker acquired them.
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcelectionexpired"

      - alert: CoordsvcHeartbeatsRejected
        expr: sum by (job, namespace, entrance) (rate(coordsvc_heartbeats_total{outcome="rejected"}[5m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Workers send heartbeats that cannot be accepted.
          description: "{{ $value | humanize }} heartbeats a second are rejected at the entrance {{ $labels.entrance }} of {{ $labels.job }}. Their senders will turn stale."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcheartbeatsrejected"

  - name: coordsvc-http
    rules:
      # Probes are left out: 503 is what they are for.
      - alert: CoordsvcServerErrors
        expr: |
          sum by (job, namespace) (rate(http_server_request_duration_seconds_count{job=~"coordsvc.*|.*coordsvc.*-replicas",status=~"5..",http_route!~"/readyz|/livez|/healthz|/metrics"}[5m]))
            / sum by (job, namespace) (rate(http_server_request_duration_seconds_count{job=~"coordsvc.*|.*coordsvc.*-replicas",http_route!~"/readyz|/livez|/healthz|/metrics"}[5m])) > 0.05
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: coordsvc returns server errors.
          description: "{{ $value | humanizePercentage }} of the requests to {{ $labels.job }} are answered with a status of 500 or above."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcservererrors"

      # Held heartbeats are left out, because they wait on purpose.
      - alert: CoordsvcSlowHeartbeats
        expr: |
          histogram_quantile(0.99, sum by (job, namespace, instance, le) (
            rate(http_server_request_duration_seconds_bucket{job=~"coordsvc.*|.*coordsvc.*-replicas",http_route=~"/v1/heartbeats(/batch)?",method="POST"}[5m]))) > 0.25
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Replica {{ $labels.instance }} of coordsvc answers heartbeats slowly.
          description: One heartbeat in a hundred takes longer than {{ $value | humanizeDuration }} at {{ $labels.instance }}.
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcslowheartbeats"

      # Single slow readers are normal. Many point to the network or the machine.
      - alert: CoordsvcStreamsCut
        expr: sum by (job, namespace) (increase(coordsvc_dropped_total{reason="stream_too_slow"}[10m])) > 5
        labels: { severity: warning }
        annotations:
          summary: coordsvc cuts event streams that read too slowly.
          description: "{{ printf \"%.0f\" $value }} streams were cut within ten minutes at {{ $labels.job }}. Readers reconnect and resume."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcstreamscut"

      # With suitable limits, nothing is dropped.
      - alert: CoordsvcDropped
        expr: sum by (job, namespace, reason) (increase(coordsvc_dropped_total{reason!~"stream_too_slow|webhook_.*"}[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "coordsvc reached a limit: {{ $labels.reason }}."
          description: "{{ $labels.job }} refused or dropped {{ printf \"%.0f\" $value }} within ten minutes, reason {{ $labels.reason }}."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcdropped"

  - name: coordsvc-webhooks
    rules:
      # A growing queue means that a receiver is down or too slow.
      - alert: CoordsvcWebhookQueueGrowing
        expr: max by (job, namespace) (coordsvc_webhook_queue_depth) > 20 and max by (job, namespace) (deriv(coordsvc_webhook_queue_depth[10m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Webhook deliveries of coordsvc pile up.
          description: "{{ $value }} deliveries wait at {{ $labels.job }}, and their number grows. Beyond 10,000 for one endpoint they are given up."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcwebhookqueuegrowing"

      - alert: CoordsvcWebhooksFailing
        expr: |
          sum by (job, namespace) (rate(coordsvc_webhook_attempts_total{outcome!~"success|cut"}[10m]))
            / sum by (job, namespace) (rate(coordsvc_webhook_attempts_total{outcome!="cut"}[10m])) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Most webhook attempts of coordsvc fail.
          description: "{{ $value | humanizePercentage }} of the attempts of {{ $labels.job }} failed within ten minutes. They are retried for about three days."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcwebhooksfailing"

      # These deliveries are sent only if retried by hand.
      - alert: CoordsvcWebhookDeliveriesDead
        expr: sum by (job, namespace, reason) (increase(coordsvc_dropped_total{reason=~"webhook_.*"}[10m])) > 0
        labels: { severity: critical }
        annotations:
          summary: Webhook deliveries of coordsvc were given up.
          description: "{{ $labels.job }} gave up {{ printf \"%.0f\" $value }} deliveries within ten minutes, reason {{ $labels.reason }}."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcwebhookdeliveriesdead"

      - alert: CoordsvcWebhookBroken
        expr: max by (job, namespace) (coordsvc_service_alarms{type="webhook.broken"}) > 0
        labels: { severity: critical }
        annotations:
          summary: Alarms of coordsvc don't reach a chat or a pager.
          description: "{{ $value }} webhooks for people of {{ $labels.job }} are broken. `coordsvc webhook list` shows them."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcwebhookbroken"

      - alert: CoordsvcWebhookDisabled
        expr: max by (job, namespace) (increase(coordsvc_events_total{type="webhook.disabled"}[10m])) > 0
        labels: { severity: critical }
        annotations:
          summary: coordsvc disabled a webhook.
          description: "{{ $labels.job }} disabled a webhook. Its receiver returned 410, or failed for five days."
          runbook_url: "{{ with $externalLabels.coordsvc_url }}{{ . }}/{{ end }}docs/runbooks.md#coordsvcwebhookdisabled"
