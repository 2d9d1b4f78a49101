# The deliberate differences from the baseline. A release empties this list.
#
#   step         how the break's item begins, under "Do before you upgrade" in the changelog's first section
#   differences  the lines that each test of `make compat` prints for the break

- step: In scripts, replace `coordsvc peers`
  differences:
    TestCompatScriptsReadTheSame/heartbeats: [coordsvc peers]

- step: Give `store check --for` the commit
  differences:
    TestCompatScriptsReadTheSame/webhooks,_silences_and_backups:
      - coordsvc store check --for 219b78f
      - coordsvc store check --for 219b78f -o json

- step: If your Helm values lack `store`
  differences:
    TestCompatChartKeepsItsDefaults: [/serviceAccount/automount]
    TestCompatChartUsesEveryReleasedValue: [.Values.serviceAccount.automount]

- step: In Go, remove any use of `client.ErrNoCheckpoints`
  differences:
    TestCompatGoAPI: ["client.ErrNoCheckpoints: removed"]

- step: As a workload's `if_updated_at`
  differences:
    TestCompatHTTPContract:
      - "PUT /v1/workloads/{group}: the `if_updated_at` request property's maxLength was set to `64`"

- step: "`workload wait` now exits with 6"
  differences:
    TestCompatCommandsAndFlags: [workload wait --fail-fast]

- step: If a program validates a group's export
  differences:
    TestCompatHTTPContract:
      - "GET /v1/workloads/{group}/export-with-former: the `workload/alert_after_seconds` response property's max was increased from `86400.00` to `3456000.00` for the response status `200`"
      - "GET /v1/workloads/{group}/export: the `workload/alert_after_seconds` response property's max was increased from `86400.00` to `3456000.00` for the response status `200`"

- step: If a script reads the table of `status`
  differences:
    TestCompatScriptsReadTheSame/heartbeats: [coordsvc groups shop, coordsvc status]
    TestCompatScriptsReadTheSame/declarations:
      - coordsvc workload show shop | awk '$1 == "s" {print $2, $3}'
    TestCompatScriptsReadTheSame/placed_work:
      - coordsvc workload show shop | awk '$1 == "s" {print $2, $3}'
      - coordsvc workload show shop | grep -E '^s +served'
