openapi: 3.0.3
info:
  title: coordsvc
  version: 1.0.0
  description: |
    coordsvc watches the worker processes that share a workload. It notices when a worker crashes or shuts down, and
    tells you when a subscription, which is a named piece of work, is left without a worker.

    **A worker needs two requests.** It sends `POST /v1/heartbeats` every few seconds, and `POST /v1/shutdowns` when it
    begins to shut down. Paths and fields call a worker a *peer*, and name it by its `instance_id`.

    **Watched work** is chosen by the workers themselves. Each heartbeat lists the worker's `subscriptions`, and
    coordsvc reports those that lose their worker as orphans, on its dashboard and through webhooks. Workers can use
    claims to agree on who takes an orphan over.

    **Placed work** is assigned by coordsvc. A heartbeat lists what the worker `can_serve`, and the response says which
    subscriptions it must run. coordsvc gives each subscription one owner, and moves it when that worker crashes or
    leaves.

    **Bodies** are JSON in snake_case. The service ignores unknown fields, so that a newer worker works with an older
    service, and your client must ignore unknown fields too. `null` in an optional field counts as absent, and `3.0`
    counts as an integer. A wrong type gets 400 and a wrong value gets 422, and both name the field by a JSON pointer.
    By default, a body may have 1 MiB and 32 levels, and a batch of heartbeats may have 8 MiB. A worker's message may
    also use a few forms that the schemas do not list, such as a number as an id or a label, or `[]` as an empty map.

    **Warnings.** If a request may not do what you meant, its response has a `Warning` header, such as `299 - "grop is
    not known; did you mean group? It was ignored."`. That holds for a worker's calls. Any other call fails if a key
    looks mistyped, or if a filter is empty. The response to a heartbeat or a shutdown notification also lists mistyped
    keys in `warnings`. While the store is unavailable, every response to an operator's read has a warning.

    **Errors** are `application/problem+json` (RFC 9457). Match on `type`, whose values the schema Problem lists.

    **Names** of groups, workers, subscriptions and incarnations are 1 to 255 bytes of UTF-8 without control characters.
    Percent-encode them in a path, and write a slash as `%2F`.

    **Times** are RFC 3339 and must have an offset, as Python's `isoformat()` prints for an aware datetime. The service
    returns UTC, with microseconds at most. Durations are in seconds.

    **Lists** return `{items, next_cursor, total}`, and cover all groups unless you set `group`. For the next page, pass
    `next_cursor` as `cursor`; it is null on the last page. `total` counts all records that match the filters. A cursor
    is opaque, and stays valid when records are added or removed.

    **Durability.** After a 2xx, a shutdown notification, claim, assignment, webhook, dismissal or change of an election
    is durable. A 2xx for a heartbeat does not promise that.

    **Credentials.** With a token file (`--auth-file`), the service requires `Authorization: Bearer coordsvc_…`, or the
    token of an OpenID Connect issuer or a Kubernetes ServiceAccount that the file admits. A token has the scope worker,
    members, viewer, operator or admin. It may be bound to groups and instances, and lists then have only its own
    groups. A missing, invalid or expired token gets 401, and a token that does not allow the call gets 403. Only
    `/livez`, `/healthz` and `/readyz` without `verbose` need no token. With `--rate-limit`, any other call may get 429.
  license:
    name: Apache-2.0
    url: https://www.apache.org/licenses/LICENSE-2.0
servers:
  - url: /
    description: Any replica. It forwards requests to the leader.
security:
  - {}
  - token: []
tags:
  - name: workers
    description: Heartbeats and shutdown notifications from workers.
  - name: orphans
    description: Subscriptions that need a new owner.
  - name: webhooks
    description: Calls to your automation, signed according to Standard Webhooks.
  - name: workloads
    description: The subscriptions that should run in a group, and their owners.
  - name: peers
    description: Worker processes and their status.
  - name: claims
    description: One worker's exclusive right to take over one subscription.
  - name: assignments
    description: Requests to one worker to serve subscriptions.
  - name: plans
    description: Proposed owners for orphans. Nothing happens until you apply a plan.
  - name: elections
    description: Leader election for workers, with a lease and an epoch that only grows.
  - name: integrations
    description: Notices about workers from other systems, in those systems' formats.
  - name: leader
    description: The replica that handles all requests.
  - name: events
    description: Ordered events, as pages or as a stream.
  - name: audit
    description: The changes that operators and admins made.
  - name: incidents
    description: The occasions on which a group needed a person.
  - name: silences
    description: Periods without webhook deliveries, for planned maintenance.
  - name: operations
    description: Probes, metrics and this contract.
paths:
  /v1/heartbeats:
    post:
      tags: [workers]
      operationId: postHeartbeat
      x-coordsvc-scopes: [worker]
      x-coordsvc-binding: {covers: instance, group: body.group, default: default, instance: body.instance_id}
      x-coordsvc-repeatable: true
      x-coordsvc-audit: none
      summary: Send a heartbeat
      description: |
        A worker sends this every few seconds, with the subscriptions that it is running. Send the next one after
        `next_heartbeat_seconds`, which is about a third of the timeout. A worker whose heartbeats stop turns `stale`,
        and its subscriptions become orphans.

        The timeout counts from a heartbeat's arrival, so the worker's clock does not matter. The service uses
        `timestamp` only to order one worker's heartbeats, and to show clock skew.

        Keep sending heartbeats during a drain. If the worker has reported work before, `"in_flight_count": 0` together
        with `"subscriptions": []` ends its drain early.

        The response has the worker's claims, pending assignments and directives. For placed work, it also lists the
        subscriptions to run.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/HeartbeatRequest'}
            examples:
              usual:
                summary: A worker with one subscription
                value: {group: example, instance_id: worker-1, subscriptions: [invoices]}
              smallest:
                summary: The smallest heartbeat
                value: {instance_id: worker-1}
              full:
                summary: Every field
                value:
                  instance_id: worker-1
                  group: orders
                  timestamp: '2026-07-27T12:00:00.123456+00:00'
                  subscriptions: [order-projection, inventory-sync]
                  in_flight_count: 5
                  is_leader: false
                  load_factor: 0.75
                  incarnation: 2f6c1d0e
                  labels: {version: 1.4.2, zone: eu-1a}
      responses:
        '200':
          description: The service received the heartbeat.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/HeartbeatReply'}
              examples:
                healthy:
                  value:
                    status: healthy
                    outcome: accepted
                    received_at: '2026-07-27T12:00:00.124001Z'
                    heartbeat_timeout_seconds: 15
                    next_heartbeat_seconds: 4.83
                    leader: node-a
                    claims:
                      - id: clm_01J3T0V6M2
                        group: orders
                        subscription: billing-export
                        instance_id: worker-1
                        fencing_token: 42
                        state: active
                        ready: false
                        not_before: '2026-07-27T12:00:20Z'
                        claimed_at: '2026-07-27T11:59:58Z'
                        ended_at: null
                        orphan_id: orp_9f2c
                    assignments: []
                    directives: []
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/shutdowns:
    post:
      tags: [workers]
      operationId: postShutdown
      x-coordsvc-scopes: [worker]
      x-coordsvc-binding: {covers: instance, group: body.group, default: default, instance: body.instance_id}
      x-coordsvc-repeatable: true
      x-coordsvc-audit: peer.shut_down
      summary: Announce that a worker is shutting down
      description: |
        Send this when the worker begins to shut down, so that its departure does not count as a crash. The worker is
        then `draining` until its deadline, and `terminated` afterwards. When its work has stopped, send another
        notification with `finished: true`, so that the next owner can begin at once. After a 2xx, the notification is
        durable.

        Give the deadline as `drain_timeout_seconds` or as `expected_completion_at`, but not both. A drain of 0 seconds
        terminates the worker at once. A drain that is longer than the service's `--max-drain` is shortened if it is
        at most an hour, and refused otherwise. If `subscriptions` is present, even as an empty list, it replaces the
        list from the heartbeats.

        Another notification during the drain updates that drain: the one with the newest `initiated_at` sets the
        deadline and the counts, and the most urgent intent is kept. The worker becomes `healthy` again if another
        `incarnation` sends a heartbeat, or if the same process keeps working long after its drain.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/ShutdownRequest'}
            examples:
              rollingUpdate:
                summary: A preStop hook
                value: {group: example, instance_id: worker-1, intent: graceful, drain_timeout_seconds: 25}
              finished:
                summary: The last call of a worker
                value: {group: example, instance_id: worker-1, intent: graceful, finished: true}
              spot:
                summary: A spot termination with every field
                value:
                  instance_id: worker-3
                  group: orders
                  intent: preemption
                  initiated_at: '2026-07-27T12:00:00+00:00'
                  expected_completion_at: '2026-07-27T12:02:00+00:00'
                  subscriptions: [order-projection]
                  in_flight_count: 15
                  metadata: {spot_termination_time: '2026-07-27T12:02:00Z'}
                  incarnation: 2f6c1d0e
      responses:
        '202':
          description: The notification is durable. `outcome` has its effect.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ShutdownReply'}
              examples:
                draining:
                  value:
                    notification:
                      group: orders
                      instance_id: worker-3
                      intent: preemption
                      initiated_at: '2026-07-27T12:00:00Z'
                      expected_completion_at: '2026-07-27T12:02:00Z'
                      deadline: '2026-07-27T12:02:00Z'
                      received_at: '2026-07-27T12:00:00.2Z'
                      subscriptions: [order-projection]
                      in_flight_count: 15
                      metadata: {spot_termination_time: '2026-07-27T12:02:00Z'}
                      incarnation: 2f6c1d0e
                    status: draining
                    outcome: accepted
                    time_remaining_seconds: 119.8
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/heartbeats/held:
    post:
      tags: [workers]
      operationId: postHeldHeartbeat
      x-coordsvc-scopes: [worker]
      x-coordsvc-binding: {covers: instance, group: body.group, default: default, instance: body.instance_id}
      x-coordsvc-repeatable: true
      x-coordsvc-audit: none
      summary: Send a heartbeat, and wait for changes
      description: |
        This is a long poll. The service responds as soon as the response's `etag` would differ from `seen`, and
        otherwise within `next_heartbeat_seconds`, which is at most 50. Send the next heartbeat right after each
        response.

        To report a change, send another heartbeat while the first is still open, and the service then responds to the
        first. If the connection breaks, the worker must reconnect within `disconnect_timeout_seconds`, which replaces
        the heartbeat timeout. After an error, retry at once without `seen`.
      parameters:
        - name: seen
          in: query
          description: The `etag` of the newest response. Without it, the service responds at once.
          schema: {type: string}
          example: 1x9k2m0q7c3ab
        - name: Coordsvc-Keep-Alive
          in: header
          x-go-name: KeepAlive
          description: |
            Send `true` if the worker keeps its connections open between requests. If the connection then closes within 1 s
            after the response, and before the next heartbeat, it counts as broken.
          schema: {type: boolean}
          example: true
        - name: Prefer
          in: header
          description: |
            With `return=minimal`, the response may leave out a long `serve` list that has not changed since `seen`.
            It then has only the list's new `revision`, which the worker must send as `follows`.
          schema: {type: string}
          example: return=minimal
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/HeartbeatRequest'}
            examples:
              placed:
                summary: A worker that gets its work from the service
                value:
                  instance_id: worker-1
                  group: orders
                  incarnation: 2f6c1d0e
                  can_serve: ['invoices-{0..15}', stock]
                  subscriptions: [stock]
                  follows: 57
                  work: {stock: {position: 1042, behind_seconds: 3.2}}
      responses:
        '200':
          description: The service received the heartbeat.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/HeartbeatReply'}
              examples:
                one:
                  value:
                    status: healthy
                    outcome: accepted
                    received_at: '2026-07-27T12:00:00.124001Z'
                    heartbeat_timeout_seconds: 15
                    next_heartbeat_seconds: 4.83
                    leader: node-a
                    claims: []
                    assignments: []
                    directives: []
                    serve: [{subscription: invoices-3, fencing_token: 58}, {subscription: stock, fencing_token: 41}]
                    revision: 58
                    when_cut_off: continue
                    etag: 3v1c8w2r5n0zd
                    disconnect_timeout_seconds: 3
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/lifelines:
    post:
      tags: [workers]
      operationId: openLifeline
      x-coordsvc-scopes: [worker]
      x-coordsvc-binding: {covers: instance, group: body.group, default: default, instance: body.instance_id}
      x-coordsvc-repeatable: true
      x-coordsvc-audit: none
      summary: Hold a connection open, so that coordsvc detects a crash when it closes
      description: |
        If the response to a long-polling heartbeat has `lifeline`, send this request on a new HTTP/1.1 connection with
        `Connection: close`. Then only read from that connection, without a timeout, and never close it while the worker
        runs.

        If no proxy is in between, the service keeps the connection open after its response. When the worker's process
        dies, its kernel closes the connection, and the worker turns stale after 1 second unless its heartbeats
        continue. A TCP reset has no effect.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/LifelineRequest'}
            examples:
              one:
                value: {instance_id: worker-1, group: orders, incarnation: 2f6c1d0e, local_ip: 10.0.3.17, local_port: 51234}
      responses:
        '200':
          description: The service has compared the addresses.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Lifeline'}
              examples:
                one:
                  value: {instance_id: worker-1, group: orders, incarnation: 2f6c1d0e, direct: true}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/results:
    post:
      tags: [workers]
      operationId: postResults
      x-coordsvc-scopes: [worker]
      x-coordsvc-binding: {covers: instance, group: body.group, default: default, instance: body.instance_id}
      x-coordsvc-repeatable: true
      x-coordsvc-audit: none
      summary: Save checkpoints and the results of steps
      description: |
        This saves checkpoints like the field `checkpoints` of a heartbeat, but without the worker's lists of
        subscriptions. It does not count as a heartbeat, and does not end a long poll. Send one request at a time.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/ResultsRequest'}
            examples:
              one:
                value: {instance_id: worker-1, group: orders, checkpoints: [{subscription: stock, fencing_token: 41, sequence: 7, json: '1043'}]}
      responses:
        '200':
          description: The receipts.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ResultsReply'}
              examples:
                one:
                  value: {saved: [{subscription: stock, fencing_token: 41, sequence: 7}]}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/heartbeats/batch:
    post:
      tags: [workers]
      operationId: postHeartbeatBatch
      x-coordsvc-scopes: [worker]
      x-coordsvc-binding: {covers: nothing}
      x-coordsvc-repeatable: true
      x-coordsvc-audit: none
      summary: Send many heartbeats at once
      description: |
        Use this in a sidecar or gateway that reports for many workers. The service lists the invalid heartbeats in
        `rejected`, and applies the others, so the whole request fails only if its body is not JSON. By default, a batch
        may have 10,000 heartbeats and 8 MiB.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/HeartbeatBatchRequest'}
            examples:
              two:
                value:
                  heartbeats:
                    - {instance_id: worker-1, group: orders, subscriptions: [order-projection]}
                    - {instance_id: worker-2, group: orders, labels: {zone: "eu\u0007"}}
      responses:
        '200':
          description: The service read the batch. `rejected` lists the refused heartbeats.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/HeartbeatBatchReply'}
              examples:
                oneRefused:
                  value:
                    accepted: 1
                    rejected:
                      - index: 1
                        problem:
                          type: urn:coordsvc:problem:invalid
                          title: A value is out of its range
                          status: 422
                          detail: '/heartbeats/1/labels/zone holds the control character U+0007; send printable characters'
                          errors:
                            - {pointer: /heartbeats/1/labels/zone, detail: 'holds the control character U+0007; send printable characters'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/integrations/aws-nth:
    post:
      tags: [integrations]
      operationId: postNodeTermination
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, group: body.group}
      x-coordsvc-audit: node.terminate
      summary: Drain the workers of a node that AWS terminates
      description: |
        The AWS Node Termination Handler calls this. docs/integrate/aws.md has its template, and the intent and drain
        window of each `kind`. The service announces a shutdown for each worker whose label `node` is the node's name.
        Workers that are already leaving stay unchanged. After a 2xx, the announcements are durable.

        One call announces at most 250 workers. If `more` is true, call again. `group` narrows the search.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/NodeTermination'}
            examples:
              spot:
                value:
                  kind: SPOT_ITN
                  node_name: ip-10-0-3-17.eu-west-1.compute.internal
                  event_id: spot-itn-8f3c
                  ec2_instance_id: i-0b662ef9931388ba0
                  start_time: '2026-07-27T12:02:00Z'
      responses:
        '202':
          description: The listed announcements are durable.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/NodeTerminationReply'}
              examples:
                drained:
                  value:
                    drained:
                      - {group: orders, instance_id: worker-3, deadline: '2026-07-27T12:02:00Z'}
                    total: 1
                    more: false
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads:
    get:
      tags: [workloads]
      operationId: listWorkloads
      x-coordsvc-scopes: [viewer]
      x-coordsvc-binding: {covers: group, narrows: true}
      summary: List the groups that have a workload
      parameters:
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
      responses:
        '200':
          description: A page of workloads, sorted by their groups.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/WorkloadList'}
              examples:
                page:
                  value: {items: [{group: orders, source: shop}], next_cursor: null, total: 1}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
    put:
      tags: [workloads]
      operationId: putWorkload
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, group: path.group}
      x-coordsvc-repeatable: true
      x-coordsvc-audit: workload.put
      summary: Declare what should run
      description: |
        This replaces the group's workload, so an omitted setting returns to its default. If no worker runs a declared
        subscription for `alert_after_seconds`, the service emits `subscription.unserved`.

        To change one setting without undoing another client's change, read the workload, and send its `updated_at` as
        `if_updated_at`. After 409 `workload-changed`, read it again.
      parameters:
        - name: dry_run
          in: query
          description: Store nothing, and list the subscriptions that would move.
          schema: {type: boolean}
          example: true
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/WorkloadRequest'}
            examples:
              ranges:
                value: {subscriptions: ['invoices-{0..15}', stock], alert_after_seconds: 60}
      responses:
        '200':
          description: The workload, with `changes`. Its counts may be a moment behind.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Workload'}
              examples:
                one: {$ref: '#/components/examples/Workload'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    get:
      tags: [workloads]
      operationId: getWorkload
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: peers, group: path.group}
      summary: Read a workload
      description: A group that declares nothing has the default settings while its workers send `can_serve`.
      responses:
        '200':
          description: The workload.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Workload'}
              examples:
                one: {$ref: '#/components/examples/Workload'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      tags: [workloads]
      operationId: deleteWorkload
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, group: path.group}
      x-coordsvc-audit: workload.delete
      summary: Delete a workload
      description: Subscriptions that workers offer in `can_serve` keep running, with the default settings.
      responses:
        '204':
          description: The declaration is deleted.
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/rollout:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
    get:
      tags: [workloads]
      operationId: getRollout
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: peers, group: path.group}
      summary: Get the verdict on a rollout
      description: |
        The service compares the values of the label `version` among the group's placed workers, or among its watched
        workers if it has no placed ones.
      parameters:
        - name: version
          in: query
          description: |
            The version to report on. The default is that of the group's rollout, or else the one whose workers started
            last. A pipeline should name its version, because it could otherwise read `complete` before the first new
            worker has joined.
          schema: {type: string}
          example: v2
      responses:
        '200':
          description: The verdict, and each version.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Rollout'}
              examples:
                failing:
                  value:
                    group: orders
                    verdict: failing
                    version: v2
                    versions:
                      - {version: v1, workers: 3, subscriptions: 17, bad_runs: 0, stalled: 0, failing: []}
                      - {version: v2, workers: 1, subscriptions: 0, bad_runs: 3, stalled: 0, failing: [stock]}
                    longest_gap_seconds: 2.4
                    counts: {declared: 17, served: 17, missing: 0, unserved: 0, paused: 0}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/rollouts:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
    get:
      tags: [workloads]
      operationId: listRollouts
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: peers, group: path.group}
      summary: List a group's rollouts
      description: |
        The service keeps a group's last 20 rollouts for 90 days. The first version that a group runs does not count as
        a rollout.
      responses:
        '200':
          description: The rollouts, the newest first.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/RolloutHistory'}
              examples:
                one:
                  value:
                    rollouts:
                      - version: v2
                        from: [v1]
                        began_at: '2026-07-27T12:00:00Z'
                        ended_at: '2026-07-27T12:02:14Z'
                        verdict: complete
                        moves: 17
                        longest_gap_seconds: 0.2
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/explanation:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
    get:
      tags: [workloads]
      operationId: getExplanation
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: peers, group: path.group}
      summary: Explain a placement, or balancing
      description: |
        This evaluates the placement rules without changing anything. The texts are meant for people, and may change
        between versions.
      parameters:
        - name: subscription
          in: query
          description: The subscription to explain. Without it, the response says why balancing waits.
          schema: {type: string}
          example: stock
      responses:
        '200':
          description: The reason, each worker, and what happens next.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Explanation'}
              examples:
                retry:
                  value:
                    group: orders
                    subscription: stock
                    summary: Its last run has failed, and it waits for its next try.
                    workers:
                      - {instance_id: orders-2, version: v1, subscriptions: 5, objection: null, forbids: false, until: null}
                      - {instance_id: orders-3, version: v1, subscriptions: 0, objection: is cordoned, forbids: true, until: null}
                    worker_count: 2
                    next:
                      - {what: It is retried., at: '2026-07-27T12:00:04Z'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/pause:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
    post:
      tags: [workloads]
      operationId: pauseSubscriptions
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, group: path.group}
      x-coordsvc-repeatable: true
      x-coordsvc-audit: subscription.pause
      summary: Pause a range or a whole group
      description: |
        This pauses each of the subscriptions. With `all`, an existing pause that lasts longer is kept. Subscriptions
        that are added later are not paused. After a 503, some may be paused already, so repeat the request.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/PauseManyRequest'}
            examples:
              some:
                value: {subscriptions: ['invoices-{0..15}'], reason: the table is being migrated, duration_seconds: 3600}
      responses:
        '200':
          description: The subscriptions that were changed.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Remedied'}
              examples:
                one:
                  value: {changed: [stock], skipped: 0}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/resume:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
    post:
      tags: [workloads]
      operationId: resumeSubscriptions
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, group: path.group}
      x-coordsvc-repeatable: true
      x-coordsvc-audit: subscription.resume
      summary: Resume a range or a whole group
      description: |
        This resumes each named subscription, and clears its record of failed and crashed runs. With `all`, it only ends
        pauses.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Selection'}
            examples:
              some:
                value: {all: true}
      responses:
        '200':
          description: The subscriptions that were changed.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Remedied'}
              examples:
                one:
                  value: {changed: [stock], skipped: 0}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/retry:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
    post:
      tags: [workloads]
      operationId: retrySubscriptions
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, group: path.group}
      x-coordsvc-repeatable: true
      x-coordsvc-audit: subscription.retry
      summary: Retry failed subscriptions now
      description: |
        This ends the backoff after a failure, the rest period after crashes, and the wait for an owner to return. The
        failed runs still count, so an alarm ends only when a run has stayed healthy. Subscriptions that are paused or
        are not waiting are skipped.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Selection'}
            examples:
              some:
                value: {subscriptions: [stock]}
      responses:
        '200':
          description: The subscriptions that were changed.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Remedied'}
              examples:
                one:
                  value: {changed: [stock], skipped: 0}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/run:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
    post:
      tags: [workloads]
      operationId: runSteps
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, group: path.group}
      x-coordsvc-audit: subscription.run
      summary: Run steps now
      description: |
        This runs one extra step of each subscription, without changing its schedule. Its `step.run_requested` is true
        until that step has succeeded. Subscriptions that are paused or have no `step` are skipped.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Selection'}
            examples:
              some:
                value: {subscriptions: [stock]}
      responses:
        '200':
          description: The subscriptions that were changed.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Remedied'}
              examples:
                one:
                  value: {changed: [stock], skipped: 0}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/restart:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
    post:
      tags: [workloads]
      operationId: restartSubscriptions
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, group: path.group}
      x-coordsvc-audit: subscription.restart
      summary: Restart subscriptions on other workers
      description: |
        Each owner must stop its subscription, and another worker gets it. If no other has room, the same worker starts it
        again. Subscriptions that have no owner, or are stopping, are skipped.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/Selection'}
            examples:
              some:
                value: {subscriptions: [stock]}
      responses:
        '200':
          description: The subscriptions that were changed.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Remedied'}
              examples:
                one:
                  value: {changed: [stock], skipped: 0}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/subscriptions:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
    get:
      tags: [workloads]
      operationId: listPlacements
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: peers, group: path.group}
      summary: List a workload's subscriptions, with their owners
      description: The list has the subscriptions that the workload declares or that workers offer, sorted by name.
      parameters:
        - name: condition
          in: query
          description: Only subscriptions in one of these conditions.
          schema:
            type: array
            items: {$ref: '#/components/schemas/PlacementCondition'}
          example: [unserved]
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
      responses:
        '200':
          description: One page.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PlacementList'}
              examples:
                one:
                  value: {items: [], next_cursor: null, total: 0}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    patch:
      tags: [workloads]
      operationId: editMembers
      x-coordsvc-scopes: [operator, members]
      x-coordsvc-binding: {covers: group, group: path.group}
      x-coordsvc-repeatable: true
      x-coordsvc-audit: member.edit
      summary: Add, change and remove members
      description: |
        One call may have up to 1,000 names. Removing a name that is not a member does nothing. The call is not atomic:
        after a 503, a part may have been stored, so repeat it.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/MemberEdit'}
            examples:
              tenants:
                value: {put: [{subscription: tenant-acme, config: {plan: gold}}], remove: [tenant-initech]}
      responses:
        '200':
          description: The change is stored.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/MemberCounts'}
              examples:
                one:
                  value: {added: 1, changed: 0, removed: 0}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/owners:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
    get:
      tags: [workloads]
      operationId: getOwners
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: peers, group: path.group}
      summary: Read who serves each subscription, and at what address
      description: |
        Use this to route requests to a subscription's owner. It lists the subscriptions in the phase `serving`, and
        changes at most ten times a second. The map may be slightly out of date, so a worker that receives a request
        must check that it still owns the subscription. An unknown group has no owners.
      parameters:
        - name: version
          in: query
          description: |
            With `wait`, the `version` of the last response, or 0. The service responds when the version has changed.
          schema: {type: integer, format: int64, minimum: 0}
          example: 57
        - name: wait
          in: query
          description: Waits for a change for at most this long, such as `30s`; up to a minute.
          schema: {type: string, maxLength: 32}
          example: 1s
      responses:
        '200':
          description: The whole map.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Owners'}
              examples:
                one:
                  value: {version: 58, owners: [{instance_id: w1, address: 'http://w1:9000', subscriptions: [shard-0, shard-7]}]}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/members:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
    get:
      tags: [workloads]
      operationId: listMembers
      x-coordsvc-scopes: [viewer, worker, members]
      x-coordsvc-binding: {covers: peers, group: path.group}
      summary: List a group's members, with their configs
      description: Sorted by name.
      parameters:
        - name: prefix
          in: query
          description: Only the names that begin with this.
          schema: {type: string, maxLength: 255}
          example: tenant-
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
      responses:
        '200':
          description: One page.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/MemberList'}
              examples:
                one:
                  value: {items: [{subscription: tenant-acme, config: {plan: gold}}], next_cursor: null, total: 1}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/checkpoints:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
    get:
      tags: [workloads]
      operationId: listCheckpoints
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: peers, group: path.group}
      summary: List a group's checkpoints
      description: Sorted by name. It includes those of subscriptions that no worker offers now.
      parameters:
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
      responses:
        '200':
          description: One page.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/CheckpointList'}
              examples:
                one:
                  value:
                    items: [{subscription: tenant-acme, value: 1042, saved_at: '2026-12-01T12:00:00Z', saved_by: worker-7}]
                    next_cursor: null
                    total: 1
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/export:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
    get:
      tags: [workloads]
      operationId: exportGroup
      x-coordsvc-scopes: [viewer]
      x-coordsvc-binding: {covers: group, group: path.group}
      summary: Export a group, to restore or move it
      description: The export has the workload, members, pauses, checkpoints and schedules as of one instant.
      responses:
        '200':
          description: The group.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/GroupExport'}
              examples:
                one:
                  value:
                    format: coordsvc-group-1
                    group: pollers
                    taken_at: '2026-12-31T10:35:46Z'
                    highest_token: 41
                    running: 0
                    subscriptions: [{subscription: tenant-acme, member: true, checkpoint_json: '1042'}]
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/export-with-former:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
    get:
      tags: [workloads]
      operationId: exportGroupWithFormer
      x-coordsvc-scopes: [viewer]
      x-coordsvc-binding: {covers: group, group: path.group}
      summary: Export a group with its checkpoints' former values
      description: It adds `former_checkpoints` to the export.
      responses:
        '200':
          description: The group.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/GroupExport'}
              examples:
                one:
                  value:
                    format: coordsvc-group-1
                    group: pollers
                    taken_at: '2026-12-31T10:35:46Z'
                    highest_token: 41
                    running: 0
                    subscriptions: [{subscription: tenant-acme, member: true, checkpoint_json: '1042'}]
                    former_checkpoints: [{subscription: tenant-old, cause: removal, lost_at: '2026-12-30T08:00:00Z', checkpoint_json: '7'}]
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/import:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
    post:
      tags: [workloads]
      operationId: importGroup
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, group: path.group}
      x-coordsvc-audit: workload.import
      summary: Import an export, and restart its handlers
      description: |
        An import adds members and pauses, and replaces configs, checkpoints and schedules. It never removes a member or
        ends a pause. A replaced checkpoint is kept as a former value, with the cause `operator`. After an error, a part
        may have been stored, so repeat the call. Declare the export's workload only after the import, or its
        subscriptions may start without their checkpoints.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/ImportRequest'}
            examples:
              one:
                value: {highest_token: 0, subscriptions: [{subscription: tenant-acme, member: true, checkpoint_json: '1042'}]}
      responses:
        '200':
          description: What has changed, or would.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ImportReply'}
              examples:
                one:
                  value: {members: 1, checkpoints: 1, pauses: 0, running: 0, needs_handoff: false}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/former-checkpoints:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
    get:
      tags: [workloads]
      operationId: listFormerCheckpoints
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: peers, group: path.group}
      summary: List the former values of a group's checkpoints
      description: |
        A former value is a checkpoint that was removed or replaced. A subscription keeps the newest one of each cause
        for 30 days. The list is sorted by name.
      parameters:
        - {name: pattern, in: query, description: 'A name, a range or an open range.', schema: {type: string}}
        - {name: cause, in: query, description: 'Only the values with this cause.', schema: {type: string}}
        - {name: earlier, in: query, description: "If true, list the older values that a later one of the same cause has superseded.", schema: {type: boolean}}
        - name: within_seconds
          in: query
          description: Only the values that were lost within this many seconds. 0 means no limit.
          schema: {type: number, format: double, minimum: 0}
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
      responses:
        '200':
          description: One page.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/FormerCheckpointList'}
              examples:
                one:
                  value:
                    items: [{subscription: tenant-acme, cause: removal, lost_at: '2026-12-01T12:00:00Z', value: 1042}]
                    next_cursor: null
                    total: 1
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/former-checkpoints/undo:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
    post:
      tags: [workloads]
      operationId: undoCheckpoints
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, group: path.group}
      x-coordsvc-audit: checkpoint.undo
      summary: Restore former checkpoint values, and restart their handlers
      description: |
        Each checkpoint that this replaces is kept as a former value, with the cause `undo`. A later call restores those
        only if its `cause` is `undo`.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/UndoRequest'}
            examples:
              sync:
                value: {pattern: 'tenant-{..}', cause: removal, within_seconds: 3600}
      responses:
        '200':
          description: The values are stored.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Undone'}
              examples:
                one:
                  value: {changed: [tenant-acme]}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/former-checkpoints/accept:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
    post:
      tags: [workloads]
      operationId: acceptCheckpoints
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, group: path.group}
      x-coordsvc-audit: checkpoint.accept
      summary: Keep the restored checkpoints, and end their alarm
      description: This ends the alarm `subscription.rewound`. No handler restarts, and the former values are kept.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/AcceptRequest'}
            examples:
              all:
                value: {pattern: '{..}'}
      responses:
        '200':
          description: Their alarm has ended.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AcceptReply'}
              examples:
                one:
                  value: {accepted: [tenant-acme]}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/checkpoints/{name}:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
      - {$ref: '#/components/parameters/SubscriptionPath'}
    get:
      tags: [workloads]
      operationId: getCheckpoint
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: peers, group: path.group}
      summary: Read a subscription's checkpoint
      description: Its owner may have a newer value that it has not sent yet.
      responses:
        '200':
          description: The stored checkpoint.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Checkpoint'}
              examples:
                one:
                  value: {subscription: tenant-acme, value: 1042, saved_at: '2026-12-01T12:00:00Z', saved_by: worker-7}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    put:
      tags: [workloads]
      operationId: setCheckpoint
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, group: path.group}
      x-coordsvc-audit: checkpoint.set
      summary: Replace a checkpoint, and restart its handler
      description: |
        The service refuses the running handler's later saves, and starts it again with this value. You can set the
        checkpoint of a name before it is declared.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/CheckpointRequest'}
            examples:
              replay:
                value: {value: 1042}
      responses:
        '200':
          description: The value is stored.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Checkpoint'}
              examples:
                one:
                  value: {subscription: tenant-acme, value: 1042, saved_at: '2026-12-01T12:00:00Z', saved_by: worker-7}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      tags: [workloads]
      operationId: clearCheckpoint
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, group: path.group}
      x-coordsvc-audit: checkpoint.clear
      summary: Clear a checkpoint, and restart its handler
      description: The next run starts without a value. A periodic step keeps its schedule.
      responses:
        '204':
          description: The value is cleared.
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/subscriptions/{name}:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
      - {$ref: '#/components/parameters/SubscriptionPath'}
    get:
      tags: [workloads]
      operationId: getPlacement
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: peers, group: path.group}
      summary: Read a subscription, with its runs
      description: |
        A run is the period in which one worker owns the subscription. The response has the current run, if any, and the
        20 that ended last.
      responses:
        '200':
          description: The subscription, with `runs`.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Placement'}
              examples:
                one: {$ref: '#/components/examples/Placement'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    put:
      tags: [workloads]
      operationId: putMember
      x-coordsvc-scopes: [operator, members]
      x-coordsvc-binding: {covers: group, group: path.group}
      x-coordsvc-repeatable: true
      x-coordsvc-audit: member.put
      summary: Add a member, or replace its config
      description: |
        A member is a subscription that is added to a group individually, optionally with a config. Workers offer to run
        members with an open range such as `tenant-{..}`. Changing the config restarts the member on the same worker.
        Replacing or deleting the workload keeps the members.
      requestBody:
        content:
          application/json:
            schema: {$ref: '#/components/schemas/MemberRequest'}
            examples:
              tenant:
                value: {config: {plan: gold}}
      responses:
        '200':
          description: The change is stored.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/MemberCounts'}
              examples:
                one:
                  value: {added: 1, changed: 0, removed: 0}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      tags: [workloads]
      operationId: deleteMember
      x-coordsvc-scopes: [operator, members]
      x-coordsvc-binding: {covers: group, group: path.group}
      x-coordsvc-audit: member.delete
      summary: Remove a member
      description: |
        The member's owner stops it, and its checkpoint is kept as a former value. If the workload or a worker also
        lists the subscription by name, it keeps running. The name of a job retires that job, and deletes it from the
        workload's `jobs`.
      responses:
        '204':
          description: The member is removed. Its handler has stopped once a GET of the subscription returns 404.
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/subscriptions/{name}/pause:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
      - {$ref: '#/components/parameters/SubscriptionPath'}
    post:
      tags: [workloads]
      operationId: pauseSubscription
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, group: path.group}
      x-coordsvc-repeatable: true
      x-coordsvc-audit: subscription.pause
      summary: Pause a subscription
      description: |
        The owner must stop the subscription. The service rejects claims on it, and raises no alarm for it. A watched
        worker is not told about the pause. A second pause replaces the reason and the end of the first.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/PauseRequest'}
            examples:
              migration:
                value: {reason: the table is being migrated, duration_seconds: 3600}
      responses:
        '200':
          description: The subscription. It has stopped when its `phase` is `free`.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Placement'}
              examples:
                one: {$ref: '#/components/examples/Placement'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/subscriptions/{name}/resume:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
      - {$ref: '#/components/parameters/SubscriptionPath'}
    post:
      tags: [workloads]
      operationId: resumeSubscription
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, group: path.group}
      x-coordsvc-repeatable: true
      x-coordsvc-audit: subscription.resume
      summary: Resume a subscription
      description: |
        This ends the subscription's pause, pin, rest period and backoff, and clears its record of failed and crashed
        runs.
      responses:
        '200':
          description: The subscription.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Placement'}
              examples:
                one: {$ref: '#/components/examples/Placement'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/subscriptions/{name}/dismiss:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
      - {$ref: '#/components/parameters/SubscriptionPath'}
    post:
      tags: [orphans]
      operationId: dismissOutage
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, group: path.group}
      x-coordsvc-audit: orphan.dismiss
      summary: Dismiss a subscription's outage
      description: |
        For a job, this accepts its trouble and starts its period again, so the job is still watched. For any other
        subscription, it dismisses all unresolved orphans, and ends the alarm of work that is failing or too far behind.
        If nothing is wrong, the call changes nothing.
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: '#/components/schemas/DismissRequest'}
            examples:
              why:
                value: {reason: the next run will catch up}
      responses:
        '200':
          description: The orphans that this call has dismissed. A job has none.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/OrphanList'}
              examples:
                job:
                  value: {items: [], next_cursor: null, total: 0}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/subscriptions/{name}/move:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
      - {$ref: '#/components/parameters/SubscriptionPath'}
    post:
      tags: [workloads]
      operationId: moveSubscription
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, group: path.group}
      x-coordsvc-audit: subscription.move
      summary: Move a subscription to another worker, and keep it there
      description: |
        The service responds when the move has begun. A staged worker prepares the subscription first. Balancing then
        leaves the subscription alone, until it next loses its owner or you resume it. If `to` is the current owner, the
        subscription is only pinned there. If the move is impossible, the request gets 409 `unmovable`.
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: '#/components/schemas/MoveRequest'}
            examples:
              chosen:
                value: {to: worker-2}
      responses:
        '200':
          description: The subscription.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Placement'}
              examples:
                one: {$ref: '#/components/examples/Placement'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/workloads/{group}/subscriptions/{name}/force-handover:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
      - {$ref: '#/components/parameters/SubscriptionPath'}
    post:
      tags: [workloads]
      operationId: forceHandover
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, group: path.group}
      x-coordsvc-audit: subscription.force_handover
      summary: Stop waiting for an owner that does not stop
      description: |
        The next worker starts, although the old one may still run. Only the fencing token then protects the data. If
        the subscription is not `stopping`, the request gets 409 `not-stopping`.
      responses:
        '200':
          description: The subscription.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Placement'}
              examples:
                one: {$ref: '#/components/examples/Placement'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/peers:
    get:
      tags: [peers]
      operationId: listPeers
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: peers, group: query.group, narrows: true}
      summary: List workers
      description: Ordered by group, then instance id, byte by byte.
      parameters:
        - {$ref: '#/components/parameters/GroupFilter'}
        - name: status
          in: query
          description: Only workers with one of these statuses. Repeat it for several.
          schema:
            type: array
            items: {$ref: '#/components/schemas/PeerStatus'}
          style: form
          explode: true
          example: [draining, terminated]
        - name: subscription
          in: query
          description: Only workers that report this subscription.
          schema: {type: string}
          example: order-projection
        - name: q
          in: query
          description: |
            Only workers whose instance id contains this text, in any case. One request reads at most 20,000 workers. In a
            larger fleet, a page may have fewer records than `limit`, and `total` counts only the matches among those. A
            worker with exactly this id is on the first page.
          schema: {type: string}
          example: worker-
        - name: label
          in: query
          description: Only workers with this label, as `key=value`. Repeat it; all must match.
          schema:
            type: array
            items: {type: string}
          style: form
          explode: true
          example: [zone=eu-1a]
        - name: overdue
          in: query
          description: Only workers past their drain deadline that still report work in flight.
          schema: {type: boolean}
          example: false
        - name: stuck
          in: query
          description: Only workers whose work in flight makes no progress.
          schema: {type: boolean}
          example: false
        - name: flapping
          in: query
          description: Only workers that repeatedly turned stale and recovered.
          schema: {type: boolean}
          example: false
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
      responses:
        '200':
          description: A page of workers.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PeerList'}
              examples:
                page:
                  value:
                    items:
                      - group: orders
                        instance_id: worker-1
                        status: healthy
                        overdue: false
                        stuck: false
                        progress_at: null
                        flapping: false
                        flapping_until: null
                        incarnation: 2f6c1d0e
                        first_seen: '2026-07-27T11:00:00Z'
                        last_seen: '2026-07-27T12:00:00.124001Z'
                        last_heartbeat:
                          group: orders
                          instance_id: worker-1
                          timestamp: '2026-07-27T12:00:00.123456Z'
                          received_at: '2026-07-27T12:00:10.1Z'
                          subscriptions: [order-projection]
                          in_flight_count: 5
                          is_leader: false
                          load_factor: 0.75
                          progress: 120934
                        shutdown: null
                        time_remaining_seconds: null
                        subscriptions: [order-projection]
                        clock_skew_seconds: -0.0005
                        labels: {zone: eu-1a}
                        directives: [{type: drain, reason: node pool is replaced, requested_at: '2026-07-27T11:59:58Z', expires_at: '2026-07-27T12:09:58Z'}]
                    next_cursor: null
                    total: 1
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/peers/{instance_id}:
    parameters:
      - {$ref: '#/components/parameters/InstanceIDPath'}
      - {$ref: '#/components/parameters/GroupOfPath'}
    get:
      tags: [peers]
      operationId: getPeer
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: peers, group: query.group, default: default}
      summary: Get one worker
      responses:
        '200':
          description: The worker.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Peer'}
              examples:
                draining:
                  value:
                    group: default
                    instance_id: worker-3
                    status: draining
                    overdue: false
                    stuck: false
                    progress_at: null
                    flapping: false
                    flapping_until: null
                    incarnation: null
                    first_seen: '2026-07-27T11:00:00Z'
                    last_seen: '2026-07-27T12:00:10Z'
                    last_heartbeat:
                      group: default
                      instance_id: worker-3
                      timestamp: '2026-07-27T12:00:10Z'
                      received_at: '2026-07-27T12:00:10.1Z'
                      subscriptions: [order-projection]
                      in_flight_count: 12
                      is_leader: false
                      load_factor: 0
                      progress: null
                    shutdown:
                      group: default
                      instance_id: worker-3
                      intent: graceful
                      initiated_at: '2026-07-27T12:00:00Z'
                      expected_completion_at: '2026-07-27T12:00:30Z'
                      deadline: '2026-07-27T12:00:30Z'
                      received_at: '2026-07-27T12:00:00.2Z'
                      subscriptions: [order-projection]
                      in_flight_count: 15
                      metadata: {}
                    time_remaining_seconds: 18.2
                    subscriptions: [order-projection]
                    clock_skew_seconds: 0.002
                    labels: {}
                    directives: []
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      tags: [peers]
      operationId: deletePeer
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: instance, group: query.group, default: default, instance: path.instance_id}
      x-coordsvc-audit: peer.forget
      summary: Forget a worker
      description: >-
        The service deletes the worker, and resolves its open orphans as `removed`. A later heartbeat registers it again.
        Its placed subscriptions move once it has stopped them, or has sent no heartbeat for the group's timeout.
      responses:
        '204':
          description: The worker is forgotten.
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/peers/{instance_id}/shutdown:
    parameters:
      - {$ref: '#/components/parameters/InstanceIDPath'}
      - {$ref: '#/components/parameters/GroupOfPath'}
    delete:
      tags: [peers]
      operationId: cancelShutdown
      x-coordsvc-scopes: [worker]
      x-coordsvc-binding: {covers: instance, group: query.group, default: default, instance: path.instance_id}
      x-coordsvc-audit: peer.cancel_drain
      summary: Cancel a drain
      description: |
        The service withdraws the notification, and the worker's heartbeats decide its status again. A terminated worker
        gets 409 `peer-terminated`. A worker without a drain gets 409 `not-draining`.
      responses:
        '200':
          description: The drain is cancelled.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Peer'}
              examples:
                back:
                  value:
                    group: default
                    instance_id: worker-3
                    status: healthy
                    overdue: false
                    stuck: false
                    progress_at: null
                    flapping: false
                    flapping_until: null
                    incarnation: null
                    first_seen: '2026-07-27T11:00:00Z'
                    last_seen: '2026-07-27T12:00:10Z'
                    last_heartbeat: null
                    shutdown: null
                    time_remaining_seconds: null
                    subscriptions: [order-projection]
                    clock_skew_seconds: 0.002
                    labels: {}
                    directives: []
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/peers/{instance_id}/cordon:
    parameters:
      - {$ref: '#/components/parameters/InstanceIDPath'}
      - {$ref: '#/components/parameters/GroupOfPath'}
    put:
      tags: [peers]
      operationId: cordonPeer
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, group: query.group, default: default}
      x-coordsvc-audit: peer.cordon
      summary: Take a worker's subscriptions away, and leave it running
      description: |
        A cordoned worker gets no new subscriptions, and hands over its own as in a drain. It keeps each subscription
        that no other worker can safely take. The cordon survives a restart under the same id, and ends when you
        withdraw it or the worker is forgotten. For a watched worker, the request gets 409 `not-placed`.
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: '#/components/schemas/CordonRequest'}
            examples:
              debugging:
                value: {reason: taking a heap dump}
      responses:
        '200':
          description: The worker is cordoned.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Cordon'}
              examples:
                one:
                  value: {reason: taking a heap dump, since: '2026-07-27T12:00:00Z', remaining: 3}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      tags: [peers]
      operationId: uncordonPeer
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, group: query.group, default: default}
      x-coordsvc-audit: peer.uncordon
      summary: Withdraw a worker's cordon
      description: The worker then gets work like one that has just joined. Without a cordon, nothing changes.
      responses:
        '204':
          description: The worker is not cordoned.
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/peers/{instance_id}/directives:
    parameters:
      - {$ref: '#/components/parameters/InstanceIDPath'}
      - {$ref: '#/components/parameters/GroupOfPath'}
    post:
      tags: [peers]
      operationId: createDirective
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: instance, group: query.group, default: default, instance: path.instance_id}
      x-coordsvc-audit: peer.drain
      summary: Ask a worker to drain
      description: |
        After a 2xx, the directive is durable. The service returns it in the worker's heartbeat responses. It ends when the
        worker announces its shutdown, restarts or is forgotten. It also ends when you withdraw it, or after
        `--directive-ttl` (ten minutes). The worker may ignore it. If a directive is open, the service returns that one
        with 200.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/DirectiveRequest'}
            examples:
              drain:
                value: {type: drain, reason: node pool is replaced}
      responses:
        '200':
          description: The worker already has an open directive.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Directive'}
              examples:
                open: {$ref: '#/components/examples/Directive'}
        '201':
          description: The directive is created.
          headers:
            Location: {$ref: '#/components/headers/Location'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Directive'}
              examples:
                open: {$ref: '#/components/examples/Directive'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/peers/{instance_id}/directives/{type}:
    parameters:
      - {$ref: '#/components/parameters/InstanceIDPath'}
      - {$ref: '#/components/parameters/DirectiveTypePath'}
      - {$ref: '#/components/parameters/GroupOfPath'}
    get:
      tags: [peers]
      operationId: getDirective
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: instance, group: query.group, default: default, instance: path.instance_id}
      summary: Read a worker's directive
      responses:
        '200':
          description: The open directive.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Directive'}
              examples:
                open: {$ref: '#/components/examples/Directive'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      tags: [peers]
      operationId: withdrawDirective
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: instance, group: query.group, default: default, instance: path.instance_id}
      x-coordsvc-audit: peer.withdraw_drain
      summary: Withdraw a worker's directive
      description: A worker that has received it may still drain. If no directive is open, the request gets 404.
      responses:
        '204':
          description: The directive is withdrawn.
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/orphans:
    get:
      tags: [orphans]
      operationId: listOrphans
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: peers, group: query.group, narrows: true}
      summary: List orphans
      description: |
        An orphan is the record that a worker has left a subscription, or is leaving it. Each departure of a worker
        creates one for each of its subscriptions. The newest come first.
      parameters:
        - {$ref: '#/components/parameters/GroupFilter'}
        - name: state
          in: query
          description: Only records in one of these states. Repeat it for several.
          schema:
            type: array
            items: {$ref: '#/components/schemas/OrphanState'}
          style: form
          explode: true
          example: [open]
        - name: cause
          in: query
          description: Only records with this cause.
          schema: {$ref: '#/components/schemas/OrphanCause'}
          example: stale
        - {$ref: '#/components/parameters/SubscriptionFilter'}
        - name: instance_id
          in: query
          description: Only records that this worker left.
          schema: {type: string}
          example: worker-3
        - name: claimable
          in: query
          description: |
            Only open, unclaimed records. `false` is the same as leaving it out. The list also has the resolved records
            whose work a replacement runs, because an ordinary worker can claim that work too.
          schema: {type: boolean}
          example: true
        - name: wait
          in: query
          description: |
            With `claimable=true`, wait up to this long for a match. At the timeout, the list is empty. Write seconds
            (`30`) or a unit (`30s`, `1m`), at most a minute.
          schema: {type: string, default: '0'}
          example: 30s
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
        - name: version
          in: query
          description: |
            With `wait`: the `version` of the previous response, or `0` at first. The request also waits while the page has the
            same records. Use it if you leave some orphans to others.
          schema: {type: string}
          example: '0'
      responses:
        '200':
          description: A page of orphan records.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/OrphanList'}
              examples:
                page:
                  value:
                    items:
                      - id: orp_9f2c
                        group: orders
                        subscription: order-projection
                        instance_id: worker-3
                        episode: 3
                        cause: terminated
                        intent: preemption
                        state: open
                        resolution: null
                        dismiss_reason: null
                        opened_at: '2026-07-27T12:00:00Z'
                        resolved_at: null
                        deadline: '2026-07-27T12:02:00Z'
                        last_seen: '2026-07-27T12:01:58Z'
                        covered_by: []
                        held_until: null
                        claim:
                          id: clm_01J3T0V6M2
                          group: orders
                          subscription: order-projection
                          instance_id: worker-1
                          fencing_token: 42
                          state: active
                          ready: true
                          not_before: null
                          claimed_at: '2026-07-27T12:02:01Z'
                          ended_at: null
                          orphan_id: orp_9f2c
                    next_cursor: null
                    total: 1
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/orphans/{id}:
    parameters:
      - {$ref: '#/components/parameters/IDPath'}
    get:
      tags: [orphans]
      operationId: getOrphan
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: peers, record: orphan}
      summary: Get an orphan
      responses:
        '200':
          description: The record.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Orphan'}
              examples:
                stale:
                  value:
                    id: orp_9f2c
                    group: orders
                    subscription: order-projection
                    instance_id: worker-3
                    episode: 3
                    cause: stale
                    intent: null
                    state: open
                    resolution: null
                    dismiss_reason: null
                    opened_at: '2026-07-27T12:00:15Z'
                    resolved_at: null
                    deadline: null
                    last_seen: '2026-07-27T12:00:00Z'
                    covered_by: []
                    held_until: null
                    claim: null
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/orphans/{id}/dismiss:
    parameters:
      - {$ref: '#/components/parameters/IDPath'}
    post:
      tags: [orphans]
      operationId: dismissOrphan
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: instance, record: orphan}
      x-coordsvc-audit: orphan.dismiss
      summary: Dismiss an orphan
      description: |
        Use this if the subscription needs no new worker. The orphan is resolved as `dismissed`, which ends its alarm,
        and an active claim on it ends as `revoked`. The call is idempotent, and its body is optional. If the orphan was
        already resolved in another way, the request gets 409 `ended`.
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: '#/components/schemas/DismissRequest'}
            examples:
              why:
                value: {reason: retired with the old pipeline}
      responses:
        '200':
          description: The record, resolved as `dismissed`.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Orphan'}
              examples:
                dismissed:
                  value:
                    id: orp_9f2c
                    group: orders
                    subscription: order-projection
                    instance_id: worker-3
                    episode: 3
                    cause: terminated
                    intent: graceful
                    state: resolved
                    resolution: dismissed
                    dismiss_reason: retired with the old pipeline
                    opened_at: '2026-07-27T12:00:00Z'
                    resolved_at: '2026-07-27T12:05:00Z'
                    deadline: '2026-07-27T12:00:30Z'
                    last_seen: '2026-07-27T12:00:28Z'
                    covered_by: []
                    held_until: null
                    claim: null
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/orphaned-subscriptions:
    get:
      tags: [orphans]
      operationId: getOrphanedSubscriptions
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: peers, group: query.group, default: default}
      summary: List orphans in eventsource-py's format
      description: |
        The response maps the id of each draining, terminated or stale worker of one group to its subscriptions. It
        includes the subscriptions that another worker has taken over, and omits workers that had none. For more detail,
        use `GET /v1/orphans`.
      parameters:
        - {$ref: '#/components/parameters/GroupOfPath'}
      responses:
        '200':
          description: The map. It is empty if no such worker has subscriptions.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/OrphanedSubscriptions'}
              examples:
                one:
                  value: {worker-3: [order-projection, inventory-sync]}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/claims:
    post:
      tags: [claims]
      operationId: createClaim
      x-coordsvc-scopes: [worker]
      x-coordsvc-binding: {covers: instance, group: body.group, default: default, instance: body.instance_id}
      x-coordsvc-repeatable: true
      x-coordsvc-audit: claim.create
      summary: Claim a subscription
      description: |
        If several workers claim one subscription, exactly one gets it. Its fencing token is larger than every earlier one
        for that subscription. A repeat by the holder gets 200 with the same token. You can claim a subscription that no
        worker has ever served.

        Start the work when the claim has `ready: true`. Read that here, in `GET /v1/claims?wait=30s` or in a
        heartbeat's response. `not_before` is an estimate. Send the fencing token with every write.

        A claim is `done` when its holder reports the subscription. It is `expired` if its holder leaves, turns stale or
        never sent a heartbeat. It is `revoked` if the orphan ends in another way. The holder can also release it.

        With 409 `claim-held` or `subscription-served`, `holder` names the other worker. During mass staleness, or if the
        former owner flaps, the request gets 409 `held` with Retry-After.
        So does a claim on a paused or resting subscription.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/ClaimRequest'}
            examples:
              claim:
                value: {subscription: order-projection, instance_id: worker-1, group: orders}
      responses:
        '200':
          description: The worker already held the claim.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Claim'}
              examples:
                again: {$ref: '#/components/examples/Claim'}
        '201':
          description: The worker now holds the claim.
          headers:
            Location: {$ref: '#/components/headers/Location'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Claim'}
              examples:
                claimed: {$ref: '#/components/examples/Claim'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    get:
      tags: [claims]
      operationId: listClaims
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: peers, group: query.group, narrows: true}
      summary: List claims
      description: Newest first.
      parameters:
        - {$ref: '#/components/parameters/GroupFilter'}
        - name: state
          in: query
          description: Only claims in one of these states. Repeat it for several.
          schema:
            type: array
            items: {$ref: '#/components/schemas/ClaimState'}
          style: form
          explode: true
          example: [active]
        - {$ref: '#/components/parameters/SubscriptionFilter'}
        - name: instance_id
          in: query
          description: Only claims of this holder.
          schema: {type: string}
          example: worker-1
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
        - name: wait
          in: query
          description: |
            Wait up to this long until a matching active claim is ready or ends. The service then returns the current
            list. Write seconds (`30`) or a unit (`30s`, `1m`), at most a minute.
          schema: {type: string, default: '0'}
          example: 30s
      responses:
        '200':
          description: A page of claims.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ClaimList'}
              examples:
                page:
                  value:
                    items:
                      - id: clm_01J3T0V6M2
                        group: orders
                        subscription: order-projection
                        instance_id: worker-1
                        fencing_token: 42
                        state: done
                        ready: true
                        not_before: null
                        claimed_at: '2026-07-27T12:02:01Z'
                        ended_at: '2026-07-27T12:02:06Z'
                        orphan_id: orp_9f2c
                    next_cursor: null
                    total: 1
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/claims/{id}:
    parameters:
      - {$ref: '#/components/parameters/IDPath'}
    get:
      tags: [claims]
      operationId: getClaim
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: peers, record: claim}
      summary: Get one claim
      responses:
        '200':
          description: The claim.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Claim'}
              examples:
                claim: {$ref: '#/components/examples/Claim'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      tags: [claims]
      operationId: releaseClaim
      x-coordsvc-scopes: [worker]
      x-coordsvc-binding: {covers: instance, record: claim}
      x-coordsvc-repeatable: true
      x-coordsvc-audit: claim.release
      summary: Release a claim
      description: |
        If the orphan is still open, a worker can claim it again, with a larger token. A repeat returns the same response.
        If the claim has ended in another way, the request gets 409 `ended`.
      responses:
        '200':
          description: The claim, released.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Claim'}
              examples:
                released:
                  value:
                    id: clm_01J3T0V6M2
                    group: orders
                    subscription: order-projection
                    instance_id: worker-1
                    fencing_token: 42
                    state: released
                    ready: false
                    not_before: null
                    claimed_at: '2026-07-27T12:00:01Z'
                    ended_at: '2026-07-27T12:00:09Z'
                    orphan_id: orp_9f2c
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/replacements:
    post:
      tags: [claims]
      operationId: requestReplacement
      x-coordsvc-scopes: [worker]
      x-coordsvc-binding: {covers: instance, group: body.group, default: default, instance: body.instance_id}
      x-coordsvc-repeatable: true
      x-coordsvc-audit: none
      summary: Stand in for a lost worker
      description: |
        A replacement runs the work of a lost watched worker until an ordinary worker wants it. It is safe to start one
        for every `orphan.detected`, however late or often that arrives. `coordsvc agent --replacement` does all of this:

        1. Make up a new `instance_id`, and request all subscriptions in the event's `uncovered` at once.
        2. With the outcome `wait`, repeat the request after a second. The replacement holds nothing meanwhile. With
           `exit`, it is not needed. Retry a failed request for `start_within_seconds`, and start nothing without the
           outcome `start`.
        3. With `start`, run the `subscriptions` of the response, which may be fewer than you requested. Send heartbeats
           over HTTP at once, with those subscriptions and `"replacement": true`, as often as `next_heartbeat_seconds` says.
        4. When a heartbeat's response has `lost`, announce a shutdown with the intent `preemption`, stop all work, and
           send `finished`. Keep reporting the subscriptions until they have stopped, because ordinary workers wait for that.

        The work starts as soon as its old worker has stopped if that worker crashed, failed or was preempted. After any
        other end, it starts only after the workload's `alert_after`, and never if the workload has `dismiss_after`.
        After all workers have fallen silent together, it waits one heartbeat timeout for them to be heard again.

        The intent with which a replacement leaves decides when the next one starts: at once after `preemption`, after
        `alert_after` with `health_failure` or `maintenance`, and never after `graceful`, which says that its work is done.
        A replacement gets no fencing token.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/ReplacementRequest'}
            examples:
              replacement:
                value: {group: orders, instance_id: replacement-k3x9q2mf, subscriptions: [order-projection]}
      responses:
        '200':
          description: What the replacement should do. After `start`, a repeat gets the same subscriptions.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ReplacementReply'}
              examples:
                start:
                  value: {outcome: start, subscriptions: [order-projection], start_within_seconds: 300}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/assignments:
    post:
      tags: [assignments]
      operationId: createAssignment
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: instance, group: body.group, default: default, instance: body.target_instance_id}
      x-coordsvc-audit: assignment.create
      summary: Assign subscriptions to a worker
      description: |
        After a 2xx, the assignment is durable. The service publishes it on the reserved topic, and returns it in the
        target's heartbeat responses. It ends when the target acknowledges it or reports all its subscriptions, or when it
        expires. An assignment is only a request. For exclusive ownership, the target must claim. A target that sends
        `can_serve` would ignore it, so the request gets 422.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/AssignmentRequest'}
            examples:
              assign:
                value:
                  target_instance_id: worker-2
                  group: orders
                  subscriptions: [order-projection]
                  source_instance_id: worker-3
                  priority: 7
      responses:
        '201':
          description: The assignment is created.
          headers:
            Location: {$ref: '#/components/headers/Location'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Assignment'}
              examples:
                pending: {$ref: '#/components/examples/Assignment'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    get:
      tags: [assignments]
      operationId: listAssignments
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: peers, group: query.group, narrows: true}
      summary: List assignments
      description: Newest first.
      parameters:
        - {$ref: '#/components/parameters/GroupFilter'}
        - name: state
          in: query
          description: Only assignments in one of these states. Repeat it for several.
          schema:
            type: array
            items: {$ref: '#/components/schemas/AssignmentState'}
          style: form
          explode: true
          example: [pending, delivered]
        - name: target_instance_id
          in: query
          description: Only assignments to this worker.
          schema: {type: string}
          example: worker-2
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
      responses:
        '200':
          description: A page of assignments.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AssignmentList'}
              examples:
                none:
                  value: {items: [], next_cursor: null, total: 0}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/assignments/{id}:
    parameters:
      - {$ref: '#/components/parameters/IDPath'}
    get:
      tags: [assignments]
      operationId: getAssignment
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: peers, record: assignment}
      summary: Get one assignment
      responses:
        '200':
          description: The assignment.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Assignment'}
              examples:
                pending: {$ref: '#/components/examples/Assignment'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      tags: [assignments]
      operationId: withdrawAssignment
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: instance, record: assignment}
      x-coordsvc-repeatable: true
      x-coordsvc-audit: assignment.withdraw
      summary: Withdraw an assignment
      description: |
        The assignment expires at once, and the service stops returning it. That does not stop a target that has already
        claimed or started the work. A repeat returns the same response. If the target has acknowledged or covered the
        assignment, the request gets 409 `ended`.
      responses:
        '200':
          description: The assignment, expired.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Assignment'}
              examples:
                withdrawn:
                  value:
                    id: asg_01J3T0ZK4P
                    group: orders
                    target_instance_id: worker-2
                    subscriptions: [order-projection]
                    source_instance_id: worker-3
                    assigned_at: '2026-07-27T12:00:00Z'
                    priority: 7
                    state: expired
                    expires_at: '2026-07-27T12:05:00Z'
                    delivered_at: '2026-07-27T12:00:03Z'
                    acknowledged_at: null
                    ended_at: '2026-07-27T12:00:05Z'
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/assignments/{id}/ack:
    parameters:
      - {$ref: '#/components/parameters/IDPath'}
    post:
      tags: [assignments]
      operationId: acknowledgeAssignment
      x-coordsvc-scopes: [worker]
      x-coordsvc-binding: {covers: instance, record: assignment}
      x-coordsvc-audit: assignment.acknowledge
      summary: Acknowledge an assignment
      description: |
        The target confirms that it took the work, and the service stops returning the assignment. A repeat returns the
        same response. If the assignment has expired, the request gets 409 `ended`. Takes no body.
      responses:
        '200':
          description: The assignment, acknowledged.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Assignment'}
              examples:
                acknowledged:
                  value:
                    id: asg_01J3T0ZK4P
                    group: orders
                    target_instance_id: worker-2
                    subscriptions: [order-projection]
                    source_instance_id: worker-3
                    assigned_at: '2026-07-27T12:00:00Z'
                    priority: 7
                    state: acknowledged
                    expires_at: '2026-07-27T12:05:00Z'
                    delivered_at: '2026-07-27T12:00:03Z'
                    acknowledged_at: '2026-07-27T12:00:05Z'
                    ended_at: '2026-07-27T12:00:05Z'
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/plans:
    post:
      tags: [plans]
      operationId: createPlan
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, group: body.group, default: default}
      x-coordsvc-audit: plan.create
      summary: Propose a worker for each open orphan
      description: |
        Plans are frozen: they keep working, and get no new features. For new workers, use placement (`can_serve`).

        The plan distributes a group's open orphans that are unclaimed, unserved and unassigned. It uses healthy workers
        that are neither stuck nor asked to drain, and that send no `can_serve`.
        It gives a reason for each choice. It assigns nothing, and moves no
        served subscription. The same state gives the same choices.

        A plan has at most 500 subscriptions, and `omitted` counts the others. You can apply it for 15 minutes.
        The service keeps up to 100 plans, for 30 minutes.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/PlanRequest'}
            examples:
              fewest:
                value: {group: orders, strategy: least_loaded}
      responses:
        '201':
          description: The plan.
          headers:
            Location: {$ref: '#/components/headers/Location'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Plan'}
              examples:
                proposed: {$ref: '#/components/examples/Plan'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    get:
      tags: [plans]
      operationId: listPlans
      x-coordsvc-scopes: [viewer]
      x-coordsvc-binding: {covers: group, group: query.group, narrows: true}
      summary: List plans
      description: All stored plans in one page, newest first.
      parameters:
        - {$ref: '#/components/parameters/GroupFilter'}
      responses:
        '200':
          description: The plans.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PlanList'}
              examples:
                none:
                  value: {items: [], next_cursor: null, total: 0}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/plans/{id}:
    parameters:
      - {$ref: '#/components/parameters/IDPath'}
    get:
      tags: [plans]
      operationId: getPlan
      x-coordsvc-scopes: [viewer]
      x-coordsvc-binding: {covers: group, record: plan}
      summary: Get one plan
      responses:
        '200':
          description: The plan.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Plan'}
              examples:
                proposed: {$ref: '#/components/examples/Plan'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/plans/{id}/apply:
    parameters:
      - {$ref: '#/components/parameters/IDPath'}
    post:
      tags: [plans]
      operationId: applyPlan
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, record: plan}
      x-coordsvc-audit: plan.apply
      summary: Turn a plan into assignments
      description: |
        Creates one assignment for each chosen worker. If workers or orphans have changed, the request gets 409
        `plan-changed` with the change. Make a new plan then. A repeat returns the same response. A target must still
        claim before it starts. Takes no body.
      responses:
        '200':
          description: The plan, applied.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Plan'}
              examples:
                applied:
                  value:
                    id: pln_01j3t0zk4p
                    group: orders
                    strategy: least_loaded
                    choices:
                      - subscription: order-projection
                        orphan_id: orp_9f2c
                        target_instance_id: worker-2
                        reason: it serves 3 subscriptions, the next, worker-1, serves 4
                    omitted: 0
                    created_at: '2026-07-27T12:00:00Z'
                    expires_at: '2026-07-27T12:15:00Z'
                    applied_at: '2026-07-27T12:01:00Z'
                    assignment_ids: [asg_01J3T0ZK4P]
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/incidents:
    get:
      tags: [incidents]
      operationId: listIncidents
      x-coordsvc-scopes: [viewer]
      x-coordsvc-binding: {covers: group, group: query.group, narrows: true}
      summary: List incidents
      description: |
        The open incidents come first and the ended ones follow, each newest first. An incident is kept for 400 days
        after its end, unless its group has over 1,000 or all groups have over 10,000.
      parameters:
        - {$ref: '#/components/parameters/GroupFilter'}
        - name: subscription
          in: query
          description: Only incidents about this subscription of `group`.
          schema: {type: string}
        - name: open
          in: query
          description: If true, only open incidents. If false, only those that have ended.
          schema: {type: boolean}
        - name: since
          in: query
          description: Only incidents that had not ended before this time, in the form of RFC 3339.
          schema: {type: string}
          example: '2026-07-27T12:00:00Z'
        - name: until
          in: query
          description: Only incidents that began before this time.
          schema: {type: string}
          example: '2026-07-28T12:00:00Z'
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
      responses:
        '200':
          description: A page of incidents.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/IncidentList'}
              examples:
                none:
                  value: {items: [], next_cursor: null, total: 0}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/incidents/{id}:
    parameters:
      - {$ref: '#/components/parameters/IDPath'}
    get:
      tags: [incidents]
      operationId: getIncident
      x-coordsvc-scopes: [viewer]
      x-coordsvc-binding: {covers: group, record: incident}
      summary: Get an incident
      responses:
        '200':
          description: The incident.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Incident'}
              examples:
                acknowledged:
                  value:
                    id: inc_4n0q7c2m9hvd
                    group: orders
                    state: open
                    summary: 1 subscription is without a worker
                    cause: worker-3 went stale 45 s ago, and no worker has taken over
                    error: null
                    outcome: null
                    stopped_at: '2026-07-27T12:00:15Z'
                    opened_at: '2026-07-27T12:00:45Z'
                    ended_at: null
                    duration_seconds: 120
                    alarms: [subscription.orphaned]
                    subscriptions: [order-projection]
                    subscription_count: 1
                    acknowledgement: {at: '2026-07-27T12:02:15Z', by: ann, note: restarting the node}
                    findings:
                      - at: '2026-07-27T12:00:45Z'
                        type: subscription.orphaned
                        summary: 1 subscription is without a worker
                        cause: worker-3 went stale 45 s earlier, and no worker has taken over
                    messages:
                      - {at: '2026-07-27T12:00:45Z', kind: alarm, result: delivered, repeats: 0, format: pagerduty, webhook_id: null, webhook_name: null}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/incidents/{id}/ack:
    parameters:
      - {$ref: '#/components/parameters/IDPath'}
    post:
      tags: [incidents]
      operationId: acknowledgeIncident
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, record: incident}
      x-coordsvc-audit: incident.acknowledge
      summary: Acknowledge an incident
      description: |
        This tells the chats who is working on the incident, acknowledges its alert at PagerDuty, and stops its reminders.
        The incident stays open. Another caller or another note replaces the acknowledgement. If the incident has ended,
        the request gets 409 `ended`.
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: '#/components/schemas/AcknowledgeRequest'}
            examples:
              note:
                value: {note: restarting the node}
      responses:
        '200':
          description: The acknowledged incident.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Incident'}
              examples:
                acknowledged:
                  value:
                    id: inc_4n0q7c2m9hvd
                    group: orders
                    state: open
                    summary: 1 subscription is without a worker
                    cause: worker-3 went stale 45 s ago, and no worker has taken over
                    error: null
                    outcome: null
                    stopped_at: '2026-07-27T12:00:15Z'
                    opened_at: '2026-07-27T12:00:45Z'
                    ended_at: null
                    duration_seconds: 120
                    alarms: [subscription.orphaned]
                    subscriptions: [order-projection]
                    subscription_count: 1
                    acknowledgement: {at: '2026-07-27T12:02:15Z', by: ann, note: restarting the node}
                    findings:
                      - at: '2026-07-27T12:00:45Z'
                        type: subscription.orphaned
                        summary: 1 subscription is without a worker
                        cause: worker-3 went stale 45 s earlier, and no worker has taken over
                    messages:
                      - {at: '2026-07-27T12:00:45Z', kind: alarm, result: delivered, repeats: 0, format: pagerduty, webhook_id: null, webhook_name: null}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/silences:
    post:
      tags: [silences]
      operationId: createSilence
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, group: body.group}
      x-coordsvc-audit: silence.create
      summary: Silence deliveries for planned maintenance
      description: |
        A silence stops the webhook deliveries of matching events. The journal and the streams still get them, and workers
        can still claim orphans. An event about a worker or subscription matches if it fits `group` and both patterns. In
        a pattern, `*` is any text, and `?` one character. An event about several subscriptions matches only if
        `subscription` fits all of them. Set at least one of the three fields. `"instance_id": "*"` matches every event
        about a worker.

        At the end, the service delivers each silenced alarm that still lasts: `subscription.unserved`, `.stalled`,
        `.conflict` and `orphan.detected`. It never delivers the other silenced events. Up to 1,000 silences may exist. They stay listed for a day after their end.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/SilenceRequest'}
            examples:
              maintenance:
                value: {group: orders, instance_id: worker-eu-*, duration_seconds: 3600, reason: new kernel}
      responses:
        '201':
          description: The silence. It applies to events that are committed from now on.
          headers:
            Location: {$ref: '#/components/headers/Location'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Silence'}
              examples:
                active: {$ref: '#/components/examples/Silence'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    get:
      tags: [silences]
      operationId: listSilences
      x-coordsvc-scopes: [viewer]
      x-coordsvc-binding: {covers: group, narrows: true}
      summary: List silences
      description: All stored silences in one page, newest first.
      responses:
        '200':
          description: The silences.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/SilenceList'}
              examples:
                none:
                  value: {items: [], next_cursor: null, total: 0}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/silences/{id}:
    parameters:
      - {$ref: '#/components/parameters/IDPath'}
    get:
      tags: [silences]
      operationId: getSilence
      x-coordsvc-scopes: [viewer]
      x-coordsvc-binding: {covers: group, record: silence}
      summary: Get one silence
      responses:
        '200':
          description: The silence.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Silence'}
              examples:
                active: {$ref: '#/components/examples/Silence'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      tags: [silences]
      operationId: endSilence
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, record: silence}
      x-coordsvc-audit: silence.end
      summary: End a silence early
      description: It stays listed for a day, as ended. Ending it again changes nothing.
      responses:
        '204':
          description: The silence has ended.
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/elections:
    get:
      tags: [elections]
      operationId: listElections
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: peers, group: query.group, narrows: true}
      summary: List elections
      description: |
        One record for each election, ordered by group and name. The service keeps an election for ever after its first
        `acquire`, so that its epochs only grow.
      parameters:
        - {$ref: '#/components/parameters/GroupFilter'}
        - name: identity
          in: query
          description: Only elections that this identity holds.
          schema: {type: string}
          example: worker-1
        - name: state
          in: query
          description: Only elections in one of these states. Repeat it for several.
          schema:
            type: array
            items: {$ref: '#/components/schemas/ElectionState'}
          style: form
          explode: true
          example: [held]
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
      responses:
        '200':
          description: A page of elections.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ElectionList'}
              examples:
                page:
                  value:
                    items:
                      - group: orders
                        name: nightly-report
                        state: held
                        current_leader: worker-1/2f6c1d0e
                        epoch: 7
                        ttl_seconds: 15
                        lease_remaining_seconds: 11.27
                        acquired_at: '2026-07-27T12:00:00Z'
                        renewed_at: '2026-07-27T12:04:55Z'
                        ended_at: null
                        version: 7-held
                    next_cursor: null
                    total: 1
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/elections/{name}:
    parameters:
      - {$ref: '#/components/parameters/ElectionPath'}
      - {$ref: '#/components/parameters/GroupOfPath'}
    get:
      tags: [elections]
      operationId: getElection
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: peers, group: query.group, default: default}
      summary: Read an election, or wait for its next change
      description: |
        With `wait`, the service responds when the holder changes, the term ends or the time is up. A renewal does not
        count as a change. To miss no change, pass the previous response's `version`. If that is outdated, the service
        responds at once.
      parameters:
        - name: wait
          in: query
          description: |
            How long to wait for a change. Seconds (`30`) or with a unit (`30s`, `1m`), at most a minute.
          schema: {type: string, default: '0'}
          example: 30s
        - name: version
          in: query
          description: The `version` of the previous response. The default is the version at the start of the request.
          schema: {type: string}
          example: 7-held
      responses:
        '200':
          description: The election.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Election'}
              examples:
                held: {$ref: '#/components/examples/Election'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/elections/{name}/acquire:
    parameters:
      - {$ref: '#/components/parameters/ElectionPath'}
      - {$ref: '#/components/parameters/GroupOfPath'}
    post:
      tags: [elections]
      operationId: acquireElection
      x-coordsvc-scopes: [worker]
      x-coordsvc-binding: {covers: candidate, record: election}
      x-coordsvc-repeatable: true
      x-coordsvc-audit: election.acquire
      summary: Try to become the leader, once
      description: |
        Returns 200 at once, and `is_leader` has the result. An election is free if it was never held, was released, or
        its lease ran out. The winner gets a new `epoch`, larger than every earlier one of this election. A call by the
        current holder renews its lease, under the same epoch.

        **Holder's rule:** stop leading `ttl_seconds` after you *sent* the last acquire or renew that succeeded. Use
        your own monotonic clock. The service admits no other holder before that. Send the epoch with every write, and
        let your database refuse smaller ones.

        After a 503 or a timeout, the result is unknown. Retry the call.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/AcquireRequest'}
            examples:
              short:
                value: {identity: worker-1/2f6c1d0e, ttl_seconds: 15}
      responses:
        '200':
          description: The result of the attempt.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ElectionAttempt'}
              examples:
                won: {$ref: '#/components/examples/ElectionAttempt'}
                lost:
                  value:
                    group: orders
                    name: nightly-report
                    identity: worker-2/91aa07f3
                    is_leader: false
                    current_leader: worker-1/2f6c1d0e
                    epoch: 7
                    ttl_seconds: 15
                    lease_remaining_seconds: 11.27
                    version: 7-held
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/elections/{name}/renew:
    parameters:
      - {$ref: '#/components/parameters/ElectionPath'}
      - {$ref: '#/components/parameters/GroupOfPath'}
    post:
      tags: [elections]
      operationId: renewElection
      x-coordsvc-scopes: [worker]
      x-coordsvc-binding: {covers: candidate, record: election}
      x-coordsvc-repeatable: true
      x-coordsvc-audit: none
      summary: Extend a lease
      description: |
        The lease starts again, with the `ttl_seconds` of the acquire. If it ran out or was released, or another
        identity leads, the request gets 409 `not-holder`. Stop at once then.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/TermRequest'}
            examples:
              mine:
                value: {identity: worker-1/2f6c1d0e, epoch: 7}
      responses:
        '200':
          description: The lease is extended.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/ElectionAttempt'}
              examples:
                renewed: {$ref: '#/components/examples/ElectionAttempt'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/elections/{name}/release:
    parameters:
      - {$ref: '#/components/parameters/ElectionPath'}
      - {$ref: '#/components/parameters/GroupOfPath'}
    post:
      tags: [elections]
      operationId: releaseElection
      x-coordsvc-scopes: [worker]
      x-coordsvc-binding: {covers: candidate, record: election}
      x-coordsvc-repeatable: true
      x-coordsvc-audit: election.release
      summary: Release an election
      description: |
        Stop leading *before* you send this. The next candidate can then lead at once. A repeat returns the same response.
        If the lease ran out or another identity leads, the request gets 409 `not-holder`.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/TermRequest'}
            examples:
              mine:
                value: {identity: worker-1/2f6c1d0e, epoch: 7}
      responses:
        '200':
          description: The term has ended.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Election'}
              examples:
                released:
                  value:
                    group: orders
                    name: nightly-report
                    state: released
                    current_leader: null
                    epoch: 7
                    ttl_seconds: 15
                    lease_remaining_seconds: 0
                    acquired_at: '2026-07-27T12:00:00Z'
                    renewed_at: '2026-07-27T12:04:55Z'
                    ended_at: '2026-07-27T12:05:00Z'
                    version: 7-released
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/leader:
    get:
      tags: [leader]
      operationId: getLeader
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: nothing}
      x-coordsvc-local: true
      summary: Read which replica leads
      responses:
        '200':
          description: The leader that this replica knows.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Leader'}
              examples:
                leading:
                  value: {identity: node-a, is_leader: true, epoch: 7, replica: node-a}
                nobody:
                  value: {identity: null, is_leader: false, epoch: 7, replica: node-a}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/leader/handoff:
    post:
      tags: [leader]
      operationId: handOffLeadership
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: all}
      x-coordsvc-audit: leader.hand_over
      summary: Hand leadership over
      description: |
        The leader releases leadership, so that another replica can take it at once. You can call any replica. A single
        replica leads again a moment later, with a larger epoch. Takes no body.
      responses:
        '200':
          description: Whether leadership was released.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/HandoffReply'}
              examples:
                released:
                  value: {released: true}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/backup:
    get:
      tags: [leader]
      operationId: getBackup
      x-coordsvc-scopes: [admin]
      x-coordsvc-binding: {covers: all}
      x-coordsvc-audit: store.backup
      summary: Download a backup
      description: |
        All stored data as of one instant, for `coordsvc store restore`. It holds the webhooks' secrets. The service keeps
        working meanwhile. `coordsvc store backup` makes this call, and checks that the file is complete.
      responses:
        '200':
          description: The backup.
          content:
            application/gzip:
              schema: {type: string, format: binary}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/groups:
    get:
      tags: [peers]
      operationId: listGroups
      x-coordsvc-scopes: [viewer]
      x-coordsvc-binding: {covers: group, group: query.group, narrows: true}
      summary: List groups with their counts
      description: This lists the same groups as `GET /v1/summary`, sorted by name and in pages.
      parameters:
        - {$ref: '#/components/parameters/GroupFilter'}
        - name: with_rollouts
          in: query
          description: If true, each group has its `rollouts`.
          schema: {type: boolean}
        - name: reliability_days
          in: query
          description: If given, each group has its `reliability` on so many days in UTC, including today.
          schema: {type: integer, minimum: 1, maximum: 90}
          example: 30
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
      responses:
        '200':
          description: A page of groups.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/GroupList'}
              examples:
                page:
                  value:
                    items:
                      - group: orders
                        peers: {healthy: 11, stale: 0, draining: 1, terminated: 0, unknown: 0, total: 12, overdue: 0, stuck: 0, flapping: 0}
                        open_orphans: 2
                        conflicts: 0
                        heartbeat_timeout_seconds: 15
                        mass_staleness_until: null
                        shared_subscriptions: false
                    next_cursor: null
                    total: 1
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/groups/{group}:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
    get:
      tags: [workloads]
      operationId: getGroup
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: peers, group: path.group}
      summary: Read a placed or watched group's settings, counts and health
      description: |
        Unlike `GET /v1/workloads/{group}`, this also finds a group that has only watched workers. For such a group,
        `counts` has the subscriptions that its workers report or have left.
      responses:
        '200':
          description: The workload, or the defaults.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Workload'}
              examples:
                one: {$ref: '#/components/examples/Workload'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/groups/{group}/subscriptions:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
    get:
      tags: [workloads]
      operationId: listGroupSubscriptions
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: peers, group: path.group}
      summary: List a placed or watched group's subscriptions
      description: |
        Declared and offered subscriptions come first, followed by the watched ones, including orphans. If a group with
        watched workers has over 10,000 subscriptions, `total` may count only some of them.
      parameters:
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
      responses:
        '200':
          description: One page.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/PlacementList'}
              examples:
                one: {value: {items: [], next_cursor: null, total: 0}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/groups/{group}/subscriptions/{name}:
    parameters:
      - {$ref: '#/components/parameters/GroupPath'}
      - {$ref: '#/components/parameters/SubscriptionPath'}
    get:
      tags: [workloads]
      operationId: getGroupSubscription
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: peers, group: path.group}
      summary: Read a placed or watched subscription, with its runs
      description: |
        For watched work, a run begins with the first heartbeat that lists the subscription. It ends with the worker's
        drain, or with the last heartbeat that lists it.
      responses:
        '200':
          description: The subscription, with `runs`.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Placement'}
              examples:
                one: {$ref: '#/components/examples/Placement'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/summary:
    get:
      tags: [peers]
      operationId: getSummary
      x-coordsvc-scopes: [viewer]
      x-coordsvc-binding: {covers: group, narrows: true}
      summary: Read the counts of all groups
      description: Lists every group. Its cost does not depend on the number of workers. `GET /v1/groups` has pages.
      responses:
        '200':
          description: Counts by group and status, open orphans, and the health of the parts.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Summary'}
              examples:
                summary:
                  value:
                    now: '2026-07-27T12:00:00Z'
                    peers: {healthy: 11, stale: 0, draining: 1, terminated: 0, unknown: 0, total: 12, overdue: 0, stuck: 0, flapping: 0}
                    open_orphans: 2
                    open_claims: 1
                    groups:
                      - group: orders
                        peers: {healthy: 11, stale: 0, draining: 1, terminated: 0, unknown: 0, total: 12, overdue: 0, stuck: 0, flapping: 0}
                        open_orphans: 2
                        conflicts: 0
                        heartbeat_timeout_seconds: 15
                        mass_staleness_until: null
                        shared_subscriptions: false
                    grace_until: null
                    leader: {identity: node-a, is_leader: true, epoch: 7, replica: node-a}
                    replicas: []
                    crash_detection_suspended: false
                    parts:
                      - {name: store, kind: bbolt, ready: true, reason: null, since: '2026-07-27T09:00:00Z'}
                      - {name: bus, kind: in-process, ready: true, reason: null, since: '2026-07-27T09:00:00Z'}
                      - {name: elector, kind: in-memory, ready: true, reason: null, since: '2026-07-27T09:00:00Z'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/events:
    get:
      tags: [events]
      operationId: listEvents
      x-coordsvc-scopes: [viewer]
      x-coordsvc-binding: {covers: group, group: query.group, narrows: true}
      summary: Read events as a page or as a stream
      description: |
        With `Accept: application/json` or no such header, the service returns a page of the journal. With `Accept:
        text/event-stream`, it streams matching events until the client disconnects. To miss nothing between the two,
        pass the page's `head` as the stream's `last_event_id`.

        In the stream, `event:` is the type, and `id:` the position (`<revision>-<position>`). `data:` is the event as
        one line of JSON. Without `Last-Event-ID`, the stream starts with the next event. With it, the stream resumes
        after that position, on any replica. If the journal may have dropped later events, the stream sends `event: gap`
        and continues with the oldest of them that is left.

        A comment line every 15 s keeps proxies from closing the stream. The service disconnects a client that reads too
        slowly, which can then resume. A browser's `EventSource` gives up after any status but 200, such as 503 during a
        change of leader. Create a new one then.
      parameters:
        - name: type
          in: query
          description: Only events whose type matches one of these patterns, such as `orphan.*`. Repeat it for several.
          schema:
            type: array
            items: {type: string}
          style: form
          explode: true
          example: ['orphan.*', peer.stale]
        - {$ref: '#/components/parameters/GroupFilter'}
        - name: instance_id
          in: query
          description: Only events about this worker.
          schema: {type: string}
          example: worker-3
        - name: subscription
          in: query
          description: Only events that name this subscription. A page can then be short although more follow.
          schema: {type: string}
          example: stock
        - name: since
          in: query
          description: Only events from this time on, in the form of RFC 3339. The stream ignores it.
          schema: {type: string}
          example: '2026-07-27T12:00:00Z'
        - name: limit
          in: query
          description: The most events in a page. The stream ignores it.
          schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
          example: 100
        - {$ref: '#/components/parameters/Cursor'}
        - name: order
          in: query
          description: The order of a page; newest first by default. The stream is always oldest first.
          schema: {type: string, enum: [newest, oldest], default: newest}
          example: newest
        - name: Last-Event-ID
          in: header
          x-go-name: LastEventIDHeader
          description: The position after which the stream resumes. Browsers send it automatically.
          schema: {type: string}
          example: 1042-3
        - name: last_event_id
          in: query
          description: The same, for clients that cannot set the header. The header wins.
          schema: {type: string}
          example: 1042-3
      responses:
        '200':
          description: A page of events, or the stream.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/EventList'}
              examples:
                page:
                  value:
                    items:
                      - id: evt_5d1c
                        type: orphan.detected
                        timestamp: '2026-07-27T12:00:00Z'
                        data:
                          group: orders
                          instance_id: worker-3
                          epoch: 7
                          cause: draining
                          intent: preemption
                          subscriptions: [order-projection, inventory-sync]
                          uncovered: [order-projection]
                          covered_by: {inventory-sync: [worker-1]}
                          deadline: '2026-07-27T12:02:00Z'
                          last_seen: '2026-07-27T11:59:58Z'
                          orphan_ids: [orp_9f2c]
                    next_cursor: null
                    total: 1
                    head: 1042-3
            text/event-stream:
              schema: {type: string}
              example: |
                retry: 2000

                id: 1042-3
                event: peer.stale
                data: {"id":"evt_5d1c","type":"peer.stale","timestamp":"2026-07-27T12:00:15Z","data":{"group":"orders","instance_id":"worker-3","epoch":7}}

        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/audit:
    get:
      tags: [audit]
      operationId: listAudit
      x-coordsvc-scopes: [viewer]
      x-coordsvc-binding: {covers: group, group: query.group, narrows: true}
      summary: List the changes that operators made
      description: |
        The newest record comes first. The service stores each record together with its changes. A request that is
        rejected or changes nothing leaves no record. A large request may have several.
      parameters:
        - {$ref: '#/components/parameters/GroupFilter'}
        - name: by
          in: query
          description: Only changes with a token of this name.
          schema: {type: string}
          example: ann
        - name: address
          in: query
          description: Only changes from this IP address.
          schema: {type: string}
          example: 192.0.2.7
        - name: action
          in: query
          description: Only this action, or those that match a pattern such as `peer.*`.
          schema: {type: string}
          example: peer.cordon
        - name: name
          in: query
          description: Only changes to an object with this name or id.
          schema: {type: string}
          example: worker-3
        - name: q
          in: query
          description: Only changes with each of these words, in whole or in part and in any case. Of a list, only the items that came or went count.
          schema: {type: string}
          example: ann invoices
        - name: since
          in: query
          description: Only changes from this time on, in the form of RFC 3339.
          schema: {type: string}
          example: '2026-07-27T12:00:00Z'
        - name: until
          in: query
          description: Only changes before this time.
          schema: {type: string}
          example: '2026-07-28T12:00:00Z'
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
      responses:
        '200':
          description: A page of the audit log.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/AuditList'}
              examples:
                page:
                  value:
                    items:
                      - id: aud_1042_0
                        at: '2026-07-27T12:00:00Z'
                        by: ann
                        scope: operator
                        address: 192.0.2.7
                        via: api
                        user_agent: curl/8.5.0
                        action: peer.cordon
                        group: orders
                        changes:
                          - kind: peer
                            name: worker-3
                            before: {cordoned: false, cordon_reason: null}
                            after: {cordoned: true, cordon_reason: bad disk}
                            partial: false
                    next_cursor: null
                    total: 1
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/webhooks:
    post:
      tags: [webhooks]
      operationId: createWebhook
      x-coordsvc-scopes: [admin]
      x-coordsvc-binding: {covers: group, narrows: true}
      x-coordsvc-audit: webhook.create
      summary: Register a webhook
      description: |
        The webhook's secret is only in this response, so store it now. After a 2xx, the webhook is durable. Each event
        is delivered at least once, so deduplicate by the header `webhook-id`. The URL must not have a link-local,
        multicast or unspecified address.

        If your token is limited to some groups, the webhook gets only those groups' events, and no event about the
        service itself. Such a token also sees only webhooks of that kind.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/WebhookRequest'}
            examples:
              orphans:
                value:
                  url: http://127.0.0.1:9000/coordsvc
                  event_types: ['orphan.*']
                  groups: [example]
                  description: Restarts orphaned work
      responses:
        '201':
          description: The webhook is registered.
          headers:
            Location: {$ref: '#/components/headers/Location'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Webhook'}
              examples:
                created:
                  value:
                    id: whk_01J3T12QFZ
                    url: https://automation.example/hooks/coordsvc
                    event_types: ['orphan.*']
                    groups: [orders]
                    headers: {}
                    description: Restarts orphaned work
                    enabled: true
                    disabled_reason: null
                    disabled_at: null
                    created_at: '2026-07-27T12:00:00Z'
                    updated_at: '2026-07-27T12:00:00Z'
                    old_secret_expires_at: null
                    counts: {pending: 0, delivered: 0, dead: 0, failing_since: null, next_attempt_at: null}
                    secret: whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
      callbacks:
        event:
          '{$request.body#/url}':
            post:
              operationId: deliverEvent
              summary: The request that your endpoint receives
              description: |
                The body is the event. Return 2xx within 15 s. 410 disables the webhook. The service retries after any
                other response, including a redirect. By default it waits 1 s, 5 s, 15 s, 30 s, 1 min, 5 min, 30 min, 2 h,
                5 h, 10 h, 14 h, 20 h and 24 h, with jitter. 429 and 502 to 504 may carry Retry-After.
              parameters:
                - name: webhook-id
                  in: header
                  required: true
                  description: Identifies one event for one endpoint. It is the same on every attempt, so deduplicate by it.
                  schema: {type: string}
                  example: evt_5d1c.whk_01J3T12QFZ
                - name: webhook-timestamp
                  in: header
                  required: true
                  description: The time of this attempt, in seconds since 1970-01-01 UTC.
                  schema: {type: integer, format: int64}
                  example: 1785153600
                - name: webhook-signature
                  in: header
                  required: true
                  description: |
                    `v1,` and the base64 HMAC-SHA256 over `id.timestamp.body`. During a rotation there are two,
                    separated by a space.
                  schema: {type: string}
                  example: v1,K5oZfzN95Z9UVu1EsfQmfVNQhnkZ2pj9o9NDN/H/pI4=
              requestBody:
                required: true
                content:
                  application/json:
                    schema: {$ref: '#/components/schemas/Event'}
                    examples:
                      orphan: {$ref: '#/components/examples/OrphanEvent'}
              responses:
                '2XX':
                  description: Delivered.
                '410':
                  description: The webhook is disabled.
                default:
                  description: The service retries later.
    get:
      tags: [webhooks]
      operationId: listWebhooks
      x-coordsvc-scopes: [viewer]
      x-coordsvc-binding: {covers: group, narrows: true}
      summary: List webhooks
      parameters:
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
      responses:
        '200':
          description: A page of webhooks.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/WebhookList'}
              examples:
                none:
                  value: {items: [], next_cursor: null, total: 0}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/webhooks/{id}:
    parameters:
      - {$ref: '#/components/parameters/WebhookPath'}
    put:
      tags: [webhooks]
      operationId: putWebhook
      x-coordsvc-scopes: [admin]
      x-coordsvc-binding: {covers: group, narrows: true}
      x-coordsvc-audit: webhook.put
      summary: Register or replace a webhook by its name
      description: |
        Put the name in the path. If you have no webhook of that name, this registers one. Otherwise it replaces that
        webhook's settings, so an omitted setting returns to its default. The webhook keeps its id and its queue, and
        also its `secret` and its `source` unless you send them. After a new secret, the old one signs for another day.

        Each team, and the service's admin, have their own names. You cannot change a webhook's format, or replace a
        webhook that has another source.
      parameters:
        - name: dry_run
          in: query
          description: Store nothing, and say what would change.
          schema: {type: boolean}
          example: true
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/WebhookRequest'}
            examples:
              chat:
                value: {url: 'http://127.0.0.1:9000/chat', format: slack, groups: [example]}
      responses:
        '200':
          description: The webhook, and what has changed.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/WebhookChange'}
              examples:
                changed:
                  value:
                    created: false
                    changes: [{field: url}, {field: groups, from: orders, to: 'orders,billing'}]
                    webhook:
                      id: whk_01J3T12QFZ
                      name: chat
                      url: https://hooks.slack.com/[redacted]
                      format: slack
                      event_types: ['subscription.*']
                      groups: [orders, billing]
                      headers: {}
                      description: ''
                      enabled: true
                      disabled_reason: null
                      disabled_at: null
                      created_at: '2026-07-27T12:00:00Z'
                      updated_at: '2026-07-28T09:00:00Z'
                      old_secret_expires_at: null
                      counts: {pending: 0, delivered: 12, dead: 0, failing_since: null, next_attempt_at: null}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    get:
      tags: [webhooks]
      operationId: getWebhook
      x-coordsvc-scopes: [viewer]
      x-coordsvc-binding: {covers: group, narrows: true}
      summary: Get a webhook
      responses:
        '200':
          description: The webhook, without its secret.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Webhook'}
              examples:
                webhook: {$ref: '#/components/examples/Webhook'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    patch:
      tags: [webhooks]
      operationId: updateWebhook
      x-coordsvc-scopes: [admin]
      x-coordsvc-binding: {covers: group, narrows: true}
      x-coordsvc-audit: webhook.update
      summary: Change a webhook
      description: |
        Only the fields in the request change. Enabling a disabled webhook also clears the record of its failures.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: '#/components/schemas/WebhookPatch'}
            examples:
              pause:
                value: {enabled: false}
              widen:
                value: {event_types: ['orphan.*', peer.stale]}
      responses:
        '200':
          description: The changed webhook.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Webhook'}
              examples:
                webhook: {$ref: '#/components/examples/Webhook'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      tags: [webhooks]
      operationId: deleteWebhook
      x-coordsvc-scopes: [admin]
      x-coordsvc-binding: {covers: group, narrows: true}
      x-coordsvc-audit: webhook.delete
      summary: Delete a webhook
      description: This also deletes the webhook's log of deliveries, and drops its pending deliveries.
      responses:
        '204':
          description: The webhook is deleted.
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/webhooks/{id}/test:
    parameters:
      - {$ref: '#/components/parameters/WebhookPath'}
    post:
      tags: [webhooks]
      operationId: testWebhook
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, narrows: true}
      x-coordsvc-audit: webhook.test
      summary: Send a test event
      description: |
        This queues one `webhook.test` event, even for a disabled webhook, and takes no body. The service makes a single
        attempt, which it signs and records like any other. `GET /v1/deliveries/{id}` shows the result.
      responses:
        '202':
          description: The delivery as queued.
          headers:
            Location: {$ref: '#/components/headers/Location'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Delivery'}
              examples:
                queued: {$ref: '#/components/examples/PendingDelivery'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/webhooks/{id}/rotate-secret:
    parameters:
      - {$ref: '#/components/parameters/WebhookPath'}
    post:
      tags: [webhooks]
      operationId: rotateWebhookSecret
      x-coordsvc-scopes: [admin]
      x-coordsvc-binding: {covers: group, narrows: true}
      x-coordsvc-audit: webhook.rotate_secret
      summary: Replace a webhook's secret
      description: |
        The new secret is only in this response. Until the overlap ends, the service signs each attempt with both
        secrets, so that you have time to update the receiver. The body is optional.
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: '#/components/schemas/RotateSecretRequest'}
            examples:
              atOnce:
                value: {overlap_seconds: 0}
      responses:
        '200':
          description: The webhook with its new secret.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Webhook'}
              examples:
                rotated:
                  value:
                    id: whk_01J3T12QFZ
                    url: https://automation.example/hooks/coordsvc
                    event_types: ['orphan.*']
                    groups: [orders]
                    headers: {}
                    description: Restarts orphaned work
                    enabled: true
                    disabled_reason: null
                    disabled_at: null
                    created_at: '2026-07-27T12:00:00Z'
                    updated_at: '2026-07-27T13:00:00Z'
                    old_secret_expires_at: '2026-07-28T13:00:00Z'
                    counts: {pending: 0, delivered: 12, dead: 0, failing_since: null, next_attempt_at: null}
                    secret: whsec_C2FVsBQIhrscChlQIMV+b5sSYspob7oD
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/webhooks/{id}/deliveries:
    parameters:
      - {$ref: '#/components/parameters/WebhookPath'}
    get:
      tags: [webhooks]
      operationId: listDeliveries
      x-coordsvc-scopes: [viewer]
      x-coordsvc-binding: {covers: group, narrows: true}
      summary: List a webhook's deliveries
      description: The newest deliveries come first.
      parameters:
        - name: status
          in: query
          description: Only deliveries with this status.
          schema: {$ref: '#/components/schemas/DeliveryStatus'}
          example: dead
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Cursor'}
      responses:
        '200':
          description: A page of deliveries.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/DeliveryList'}
              examples:
                none:
                  value: {items: [], next_cursor: null, total: 0}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '422': {$ref: '#/components/responses/Invalid'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/deliveries/{id}:
    parameters:
      - {$ref: '#/components/parameters/IDPath'}
    get:
      tags: [webhooks]
      operationId: getDelivery
      x-coordsvc-scopes: [viewer]
      x-coordsvc-binding: {covers: group, narrows: true}
      summary: Get a delivery
      responses:
        '200':
          description: The delivery with its attempts.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Delivery'}
              examples:
                delivered: {$ref: '#/components/examples/Delivery'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /v1/deliveries/{id}/retry:
    parameters:
      - {$ref: '#/components/parameters/IDPath'}
    post:
      tags: [webhooks]
      operationId: retryDelivery
      x-coordsvc-scopes: [operator]
      x-coordsvc-binding: {covers: group, narrows: true}
      x-coordsvc-audit: delivery.retry
      summary: Retry a delivery now
      description: |
        The delivery becomes due at once, with a new schedule of retries and the same `webhook-id`. Earlier events
        about the same work are sent first, even if they are dead. The request takes no body.
        If the webhook is disabled, it gets 409 `webhook-disabled`.
      responses:
        '202':
          description: The delivery, due now.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Delivery'}
              examples:
                pending: {$ref: '#/components/examples/PendingDelivery'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '429': {$ref: '#/components/responses/Limited'}
        '500': {$ref: '#/components/responses/Internal'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /livez:
    get:
      tags: [operations]
      operationId: getLivez
      x-coordsvc-scopes: [viewer, worker, members]
      x-coordsvc-binding: {covers: nothing}
      x-coordsvc-local: true
      summary: Check that the process is alive
      description: |
        Returns 503 if the service has spent 10 s on one change, not counting waits for the store. It does not check the
        store or the bus. If it fails, restart the process.
      responses:
        '200':
          description: Alive.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Liveness'}
              examples:
                alive:
                  value: {status: ok}
        '503': {$ref: '#/components/responses/Unavailable'}
  /healthz:
    get:
      tags: [operations]
      operationId: getHealthz
      x-coordsvc-scopes: [viewer, worker, members]
      x-coordsvc-binding: {covers: nothing}
      x-coordsvc-local: true
      summary: The same as /livez
      responses:
        '200':
          description: Alive.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Liveness'}
              examples:
                alive:
                  value: {status: ok}
        '503': {$ref: '#/components/responses/Unavailable'}
  /readyz:
    get:
      tags: [operations]
      operationId: getReadyz
      x-coordsvc-scopes: [viewer, worker, members]
      x-coordsvc-binding: {covers: nothing}
      x-coordsvc-local: true
      summary: Check that this replica can take traffic
      description: |
        Returns 200 while the replica can serve. It returns 503 while the replica starts or stops, and after 15 s
        without reaching the leader. If it can tell that other replicas still reach the leader, it returns 503 after 3
        to 5 s. `reasons` lists unavailable parts.
      parameters:
        - name: verbose
          in: query
          allowEmptyValue: true
          description: List every part with its state in `parts`. Any value but `false` or `0` turns this on.
          schema: {type: string}
          example: ''
      responses:
        '200':
          description: Ready.
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Readiness'}
              examples:
                ready:
                  value: {ready: true, reasons: []}
                verbose:
                  value:
                    ready: true
                    reasons: []
                    parts:
                      - {name: store, kind: bbolt, ready: true, reason: null, since: '2026-07-27T09:00:00Z'}
                      - {name: bus, kind: in-process, ready: true, reason: null, since: '2026-07-27T09:00:00Z'}
                      - {name: elector, kind: in-memory, ready: true, reason: null, since: '2026-07-27T09:00:00Z'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '429': {$ref: '#/components/responses/Limited'}
        '503':
          description: Not ready. `reasons` has the cause.
          headers:
            Retry-After: {$ref: '#/components/headers/Retry-After'}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/Readiness'}
              examples:
                stopping:
                  value: {ready: false, reasons: ['shutting down']}
  /metrics:
    get:
      tags: [operations]
      operationId: getMetrics
      x-coordsvc-scopes: [viewer]
      x-coordsvc-binding: {covers: group, narrows: true}
      x-coordsvc-local: true
      summary: Metrics for Prometheus
      responses:
        '200':
          description: Metrics in the text exposition format.
          content:
            text/plain:
              schema: {type: string}
              example: |
                # TYPE coordsvc_peers gauge
                coordsvc_peers{group="orders",status="healthy"} 11
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '429': {$ref: '#/components/responses/Limited'}
        '404': {$ref: '#/components/responses/NotFound'}
        '500': {$ref: '#/components/responses/Internal'}
  /openapi.yaml:
    get:
      tags: [operations]
      operationId: getOpenAPI
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: nothing}
      x-coordsvc-local: true
      summary: This contract
      responses:
        '200':
          description: OpenAPI 3.0.3 in YAML.
          content:
            application/yaml:
              schema: {type: string}
              example: |
                openapi: 3.0.3
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '429': {$ref: '#/components/responses/Limited'}
  /docs:
    get:
      tags: [operations]
      operationId: getDocs
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: nothing}
      x-coordsvc-local: true
      summary: This contract as a page
      description: A browser gets Swagger UI, which calls no other host. Other callers get an index.
      responses:
        '200':
          description: The reference page.
          content:
            text/html:
              schema: {type: string}
              example: <!doctype html>
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '429': {$ref: '#/components/responses/Limited'}
  /docs/style.css:
    get:
      tags: [operations]
      operationId: getDocsStyle
      x-coordsvc-scopes: [viewer, worker]
      x-coordsvc-binding: {covers: nothing}
      x-coordsvc-local: true
      summary: The reference page's stylesheet
      responses:
        '200':
          description: The stylesheet.
          content:
            text/css:
              schema: {type: string}
              example: 'body { margin: 0 }'
        '401': {$ref: '#/components/responses/Unauthorized'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '429': {$ref: '#/components/responses/Limited'}
components:
  securitySchemes:
    token:
      type: http
      scheme: bearer
      description: >-
        A token from the service's token file, or a Kubernetes ServiceAccount's token that the file admits. Without
        such a file, no token is needed.
  parameters:
    GroupFilter:
      name: group
      in: query
      description: Only this group; all groups when absent.
      schema: {type: string}
      example: orders
    GroupOfPath:
      name: group
      in: query
      description: The group that the name in the path belongs to.
      schema: {type: string, default: default}
      example: orders
    GroupPath:
      name: group
      in: path
      required: true
      description: The group, percent-encoded (a slash as `%2F`).
      schema: {type: string, minLength: 1, maxLength: 255}
      example: orders
    SubscriptionPath:
      name: name
      in: path
      required: true
      description: The subscription, percent-encoded (a slash as `%2F`).
      schema: {type: string, minLength: 1, maxLength: 255}
      example: stock
    InstanceIDPath:
      name: instance_id
      in: path
      required: true
      description: The worker's id, percent-encoded (a slash as `%2F`).
      schema: {type: string, minLength: 1, maxLength: 255}
      example: worker-3
    DirectiveTypePath:
      name: type
      in: path
      required: true
      description: The directive's type.
      schema: {type: string, minLength: 1, maxLength: 64}
      example: drain
    IDPath:
      name: id
      in: path
      required: true
      description: The record's id from its list, percent-encoded.
      schema: {type: string, minLength: 1}
      example: orp_9f2c
    WebhookPath:
      name: id
      in: path
      required: true
      description: The webhook's id or its name.
      schema: {type: string, minLength: 1}
      example: chat
    ElectionPath:
      name: name
      in: path
      required: true
      description: The election's name, unique within its group, percent-encoded (a slash as `%2F`).
      schema: {type: string, minLength: 1, maxLength: 255}
      example: nightly-report
    SubscriptionFilter:
      name: subscription
      in: query
      description: Only records of this subscription.
      schema: {type: string}
      example: order-projection
    Limit:
      name: limit
      in: query
      description: The most records in a page.
      schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
      example: 100
    Cursor:
      name: cursor
      in: query
      description: '`next_cursor` of the previous page.'
      schema: {type: string}
      example: b3JkZXJzAHdvcmtlci0x
  headers:
    Location:
      required: true
      description: The path of the new record.
      schema: {type: string}
      example: /v1/claims/clm_01J3T0V6M2
    Retry-After:
      description: When to try again, in whole seconds.
      schema: {type: integer, minimum: 1}
      example: 5
    Allow:
      required: true
      description: The methods that the path allows.
      schema: {type: string}
      example: GET, HEAD, OPTIONS
  responses:
    BadRequest:
      description: The body is not JSON, has a wrong type or shape, or a parameter cannot be read.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            malformed:
              value:
                type: urn:coordsvc:problem:malformed-json
                title: The body is not valid JSON
                status: 400
                detail: unexpected end of the body at offset 28
                errors:
                  - {pointer: /subscriptions/1, detail: unexpected end of the body}
            wrongType:
              value:
                type: urn:coordsvc:problem:wrong-type
                title: A value has the wrong type
                status: 400
                detail: '/in_flight_count must be an integer, not a string; send it without quotes'
                errors:
                  - {pointer: /in_flight_count, detail: 'must be an integer, not a string; send it without quotes'}
    Unauthorized:
      description: The bearer token is missing or invalid.
      headers:
        WWW-Authenticate:
          description: The authentication scheme.
          schema: {type: string}
          example: Bearer realm="coordsvc"
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            unauthenticated:
              value:
                type: urn:coordsvc:problem:unauthenticated
                title: Credentials are needed
                status: 401
                detail: 'Send a token that is in the service''s token file: Authorization: Bearer coordsvc_…'
    Forbidden:
      description: The token's scope or bindings do not allow the call, or a browser sent it from another site.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            bound:
              value:
                type: urn:coordsvc:problem:forbidden
                title: The token does not allow it
                status: 403
                detail: The token is bound to the groups orders, and not to billing.
            crossSite:
              value:
                type: urn:coordsvc:problem:cross-site
                title: Cross-site requests are refused
                status: 403
                detail: The request comes from another origin.
    NotFound:
      description: There is no such record, or no such path.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            peer:
              value:
                type: urn:coordsvc:problem:not-found
                title: No such record
                status: 404
                detail: 'peer "orders/worker-9": not found'
    MethodNotAllowed:
      description: The path does not allow the method. Any path may return this.
      headers:
        Allow: {$ref: '#/components/headers/Allow'}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            put:
              value:
                type: urn:coordsvc:problem:method-not-allowed
                title: The method is not allowed
                status: 405
                detail: PUT is not among GET, HEAD, OPTIONS.
    Conflict:
      description: The request conflicts with the current state. `type` names the rule, and `holder` the other worker.
      headers:
        Retry-After: {$ref: '#/components/headers/Retry-After'}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            claimHeld:
              value:
                type: urn:coordsvc:problem:claim-held
                title: Another peer holds the claim
                status: 409
                detail: claim is held by worker-2
                holder: worker-2
            notHolder:
              value:
                type: urn:coordsvc:problem:not-holder
                title: Not, or no longer, the holder of the election
                status: 409
                detail: 'worker-1 with epoch 7 is not the holder of nightly-report: worker-2 holds it with epoch 8'
                holder: worker-2
            terminated:
              value:
                type: urn:coordsvc:problem:peer-terminated
                title: The drain is over and cannot be cancelled
                status: 409
                detail: peer is terminated
    TooLarge:
      description: The body is larger than the limit.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            body:
              value:
                type: urn:coordsvc:problem:too-large
                title: The body is too large
                status: 413
                detail: The limit is 1048576 bytes.
    UnsupportedMediaType:
      description: The body is not declared as JSON.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            form:
              value:
                type: urn:coordsvc:problem:unsupported-media-type
                title: The body must be JSON
                status: 415
                detail: 'Send Content-Type: application/json, not application/x-www-form-urlencoded.'
    Invalid:
      description: A value is out of its range; `errors` names every such field.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            fields:
              value:
                type: urn:coordsvc:problem:invalid
                title: A value is out of its range
                status: 422
                detail: /instance_id must be 1 to 255 bytes; /load_factor must be 0 or more
                errors:
                  - {pointer: /instance_id, detail: must be 1 to 255 bytes}
                  - {pointer: /load_factor, detail: must be 0 or more}
    Limited:
      description: A configured limit is reached.
      headers:
        Retry-After: {$ref: '#/components/headers/Retry-After'}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            peers:
              value:
                type: urn:coordsvc:problem:limit-reached
                title: A configured limit is reached
                status: 429
                detail: 'limit reached: no more workers for the group orders: its quota max_peers is 100'
    Internal:
      description: The service failed. Its log has the cause.
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            internal:
              value:
                type: urn:coordsvc:problem:internal
                title: The service failed
                status: 500
                detail: The cause is in the service's log.
    Unavailable:
      description: A dependency is unavailable, so the service cannot store or handle the request now.
      headers:
        Retry-After: {$ref: '#/components/headers/Retry-After'}
      content:
        application/problem+json:
          schema: {$ref: '#/components/schemas/Problem'}
          examples:
            store:
              value:
                type: urn:coordsvc:problem:unavailable
                title: The service is unavailable
                status: 503
                detail: The store cannot be reached. Nothing was promised; try again.
  # OpenAPI 3.0 cannot make a reference nullable, so such a field is `anyOf` the reference and null. The null has the
  # type object even beside a string, because OpenAPI Generator would otherwise merge the two and drop the enum's type.
  schemas:
    Problem:
      type: object
      description: |
        An RFC 9457 problem. `type` is `urn:coordsvc:problem:` and one of `malformed-json`, `wrong-type`, `bad-parameter`
        (400), `unauthenticated` (401), `forbidden`, `cross-site` (403), `not-found`, `no-such-path` (404), `method-not-allowed`
        (405), `peer-terminated`,
        `not-draining`, `peer-leaving`, `claim-held`, `subscription-served`, `held`, `ended`, `claimant-unfit`, `not-holder`,
        `webhook-disabled`, `plan-changed`, `not-stopping`, `unmovable`, `not-placed`, `workload-changed` (409),
        `too-large` (413), `unsupported-media-type` (415), `invalid` (422), `limit-reached` (429), `internal` (500),
        `unavailable` (503). More may be added. docs/errors.md has the causes, and whether to retry.
      required: [type, title, status]
      properties:
        type: {type: string, description: 'The kind of problem. It is stable.'}
        title: {type: string, description: 'The kind of problem in words; the same for one `type`.'}
        status: {type: integer, minimum: 400, maximum: 599, description: 'The HTTP status.'}
        detail: {type: string, description: 'The cause in this request.'}
        errors:
          type: array
          description: The fields that are wrong.
          items: {$ref: '#/components/schemas/FieldError'}
        holder: {type: string, description: 'With 409, the worker that holds the claim or serves the subscription, or the identity that holds the election.'}
    FieldError:
      type: object
      required: [pointer, detail]
      properties:
        pointer:
          type: string
          description: A JSON pointer (RFC 6901) into the body. For a parameter, it is a slash and the parameter's name.
        detail: {type: string, description: "What is wrong with this field."}
    CrashDetection:
      type: object
      description: |
        How soon the service would notice the death of the worker's process. The loss of a whole machine always takes
        the heartbeat timeout. It is absent for a worker that has ended.
      required: [seconds, by, reason]
      properties:
        seconds: {type: number, format: double, description: 'The time from the death until the worker is stale.'}
        by: {type: string, description: 'Today `lifeline`, `connection` or `timeout`.'}
        reason: {type: string}
    PeerStatus:
      type: string
      description: |
        A `healthy` worker sends heartbeats. A `stale` one has sent none for longer than the timeout. A `draining` one has
        announced its shutdown. A `terminated` one is past its drain deadline, finished early, or sent `can_serve` and
        timed out in its drain. After a restart of the service, workers keep their status and get a full timeout.
        `unknown` appears only in the response to an outdated shutdown notification about an unknown worker.
      enum: [healthy, stale, draining, terminated, unknown]
    Intent:
      type: string
      description: The reason for a shutdown, from least to most urgent.
      enum: [graceful, maintenance, preemption, health_failure]
    HeartbeatRequest:
      type: object
      required: [instance_id]
      properties:
        instance_id:
          type: string
          minLength: 1
          maxLength: 255
          description: The worker's id, unique within its group.
        group:
          type: string
          nullable: true
          minLength: 1
          maxLength: 255
          default: default
          description: The group of workers that share subscriptions.
        timestamp:
          type: string
          format: date-time
          nullable: true
          x-go-type: string
          description: The sender's clock, with an offset. The default is the time of arrival.
        subscriptions:
          type: array
          nullable: true
          maxItems: 1000
          description: >-
            The subscriptions that the worker serves now, at most 56 KiB together. The service keeps the first of any
            duplicates. The default is none.
          items: {type: string, minLength: 1, maxLength: 255}
        pending:
          type: array
          nullable: true
          maxItems: 1000
          description: |
            The subscriptions that the worker is starting or stopping. If a draining worker sends both lists, even empty
            ones, claims on all other subscriptions become ready. Without `pending`, they wait for the end of the drain.
            After such a heartbeat, the drain also ends if the worker's heartbeats stop for the heartbeat timeout.
            The two lists share the limits of `subscriptions`.
          items: {type: string, minLength: 1, maxLength: 255}
        in_flight_count:
          type: integer
          format: int64
          nullable: true
          minimum: 0
          description: Units of work that the worker is busy with. Leave it out if unknown, because 0 can end a drain.
        is_leader:
          type: boolean
          nullable: true
          default: false
          description: Whether the worker leads its own group. The service only shows it.
        load_factor:
          type: number
          format: double
          nullable: true
          minimum: 0
          default: 0
          description: The worker's load, as a finite number where 1 is full. The service only shows it.
        messages: {$ref: '#/components/schemas/MessageCounts'}
        progress:
          type: integer
          format: int64
          nullable: true
          minimum: 0
          maximum: 9007199254740991
          description: |
            A number that changes whenever the process makes progress, such as the count of handled messages. Without
            it, a worker is never `stuck`.
        replacement:
          type: boolean
          nullable: true
          description: The process has started through `POST /v1/replacements`. Send it in every heartbeat. The default is false.
        next_run_within_seconds:
          type: number
          format: double
          minimum: 0
          maximum: 3456000
          nullable: true
          description: The same as in a shutdown notification. With an `incarnation`, it tells apart runs that overlap under one id.
        transient:
          type: boolean
          nullable: true
          description: |
            The process is short-lived. Unless it fails, the service emits no event for its start and end, and
            forgets it 15 s after it has finished. Send it in every message. The default is false.
        incarnation:
          type: string
          nullable: true
          minLength: 1
          maxLength: 255
          description: A value that is new at each start of the process, such as a UUID. It reveals a restart under the same id.
        labels:
          type: object
          nullable: true
          maxProperties: 64
          additionalProperties: {type: string, maxLength: 255}
          description: Values to filter by, such as version or zone.
        can_serve:
          type: array
          nullable: true
          maxItems: 1000
          description: |
            The subscriptions that the worker could run. With it, the response has `serve`. Send names, or ranges such as
            `invoices-{0..15}`, for up to 10,000 names in 32 KiB. An open range such as `tenant-{..}` offers every
            declared name with that prefix. It requires `incarnation`. `subscriptions` and `pending` must list everything that runs.
          items: {type: string, minLength: 1, maxLength: 255}
        capacity:
          type: integer
          format: int64
          nullable: true
          minimum: 0
          description: With `can_serve`, the most subscriptions that the worker takes. 0 or absent means 1,000.
        prepared:
          type: array
          nullable: true
          maxItems: 1000
          description: |
            With `can_serve`, send this key if the worker can load a subscription while its owner still runs it. It
            lists the subscriptions from `prepare` that are loaded, and may be empty. Never list those in
            `subscriptions` or `pending`.
          items: {type: string, minLength: 1, maxLength: 255}
        cannot:
          type: object
          nullable: true
          maxProperties: 1000
          additionalProperties: {type: string, maxLength: 16384}
          description: |
            With `can_serve`, the subscriptions that the worker cannot run, each with a reason, up to 16 KiB in all.
            Another worker gets them after a backoff. To try one again, leave it out once it is no longer in `serve`.
        follows:
          type: integer
          format: int64
          nullable: true
          minimum: 0
          description: With `can_serve`, the `revision` of the newest list that the worker has applied.
        unanswered_seconds:
          type: number
          format: double
          nullable: true
          minimum: 0
          description: |
            In a long-polling heartbeat without `seen`, the time since the worker sent the last heartbeat that was answered. If it
            reaches the heartbeat timeout although the service has answered, the worker times out as if it were cut off.
        work:
          type: object
          nullable: true
          maxProperties: 1000
          additionalProperties: {$ref: '#/components/schemas/Work'}
          description: The worker's progress, by subscription. The service ignores names that are not in `subscriptions`.
        crash_cause: {type: string, nullable: true, maxLength: 16384, description: "With `can_serve`, why the worker's previous process crashed. The service stores the first 200 bytes with the runs that the crash ended."}
        unproved:
          type: array
          nullable: true
          maxItems: 1000
          description: |
            With `can_serve`, the running subscriptions whose first step has not finished yet. If such a subscription
            has failed before, the time that it runs does not count as proof that it works again.
          items: {type: string, minLength: 1, maxLength: 255}
        checkpoints:
          type: array
          nullable: true
          maxItems: 6000
          description: |
            With `can_serve`, the checkpoints that no response has confirmed yet, in at most 256 KiB. The service stores
            them before it applies the rest of the heartbeat. One that it cannot store does not fail the heartbeat.
          items: {$ref: '#/components/schemas/CheckpointSave'}
        flush:
          type: boolean
          nullable: true
          description: |
            In a long-polling heartbeat with `checkpoints`, true asks the service to respond as soon as they are stored.
    Work:
      type: object
      properties:
        position:
          type: integer
          format: int64
          nullable: true
          description: A number that changes whenever the subscription makes progress, such as an offset.
        behind_seconds:
          type: number
          format: double
          nullable: true
          maximum: 10000000000
          description: |
            The age of the oldest unhandled message, or 0. If a subscription is behind at one `position` for the group's
            `stuck_after`, it is stalled. While both numbers stay the same, the service adds the time that passes.
        reports:
          type: integer
          format: int64
          nullable: true
          description: |
            A count of the handler's progress reports. If it does not change for `report_within`, the subscription is
            stalled. A periodic step has such a limit by default. A step that is waiting for its next run needs no
            entry.
        in_flight: {type: integer, format: int64, nullable: true, minimum: 0, description: 'Messages being handled.'}
        load:
          type: number
          format: double
          nullable: true
          description: |
            Only in a heartbeat: what the subscription costs now, from 0 to 1e15, in any unit that the whole group shares.
            The service derives its `weight` from it.
    HeartbeatReply:
      type: object
      required: [status, outcome, received_at, heartbeat_timeout_seconds, next_heartbeat_seconds, leader, claims, assignments, directives]
      properties:
        status: {$ref: '#/components/schemas/PeerStatus'}
        outcome:
          type: string
          description: |
            With `accepted`, the service applied the whole heartbeat. With `ignored_older`, it refreshed liveness but
            kept the newer content. With `ignored_stale`, the incarnation is superseded, and nothing changed. With
            `rejoined`, the heartbeat ended a shutdown notification.
          enum: [accepted, ignored_older, ignored_stale, rejoined]
        received_at: {type: string, format: date-time, description: 'The service''s clock.'}
        heartbeat_timeout_seconds:
          type: number
          format: double
          description: A worker turns stale after this time without a heartbeat.
        next_heartbeat_seconds:
          type: number
          format: double
          description: |
            The time until the next heartbeat is due. It is about a third of the timeout, with jitter. For placed work
            with `when_cut_off: stop`, it is about a tenth.
        leader: {type: string, nullable: true, description: 'The identity of the replica that leads; null if there is no leader.'}
        claims:
          type: array
          description: This worker's active claims.
          items: {$ref: '#/components/schemas/Claim'}
        assignments:
          type: array
          description: This worker's assignments that it has neither acknowledged nor reported.
          items: {$ref: '#/components/schemas/Assignment'}
        directives:
          type: array
          description: Operators' requests to this worker.
          items: {$ref: '#/components/schemas/Directive'}
        lost:
          type: array
          x-go-type-skip-optional-pointer: true
          description: |
            Subscriptions of this heartbeat that another process has taken over. Stop that work, and stop reporting it.
            Absent if there are none.
          items: {$ref: '#/components/schemas/Loss'}
        serve:
          type: array
          description: |
            For a worker that sends `can_serve`, the complete list of subscriptions that it should run. Start the
            missing ones, stop the unlisted ones, and restart those whose token has changed. If the key is absent,
            change nothing.
          items: {$ref: '#/components/schemas/Grant'}
        prepare:
          type: array
          description: |
            Sent with `serve`. These subscriptions are about to move to this worker, which should load them now. They
            have no token yet, so they must not write or serve. Each stays in this list until it appears in `serve`.
            Cancel a preparation that is in neither list, or whose config has changed.
          items: {$ref: '#/components/schemas/Member'}
        stop:
          type: array
          description: |
            Sent with `serve`. The worker still owns these subscriptions, and is asked to stop them. Their next owners
            wait, so their handlers may finish what they have begun. A subscription that is in neither list has been
            lost, and must be stopped at once.
          items: {$ref: '#/components/schemas/Stop'}
        saved:
          type: array
          description: |
            The receipts for the heartbeat's `checkpoints`. Send a checkpoint again if it has no receipt.
          items: {$ref: '#/components/schemas/CheckpointReceipt'}
        takes_results: {type: boolean, description: "Sent with `serve`, and always true."}
        checkpoint_wait_seconds:
          type: number
          format: double
          description: |
            Sent with `saved`, after a flush or if the store limits its writes. During this time, send only the
            checkpoints of stopped handlers.
        revision:
          type: integer
          format: int64
          minimum: 0
          description: |
            The revision of the list in `serve`. Ignore a list whose revision is below your `follows`. If `serve` is
            absent, this is the new revision of the list that you already have.
        when_cut_off: {$ref: '#/components/schemas/WhenCutOff'}
        awaits_replacement:
          type: boolean
          description: >-
            True while a replacement may still run one of this heartbeat's subscriptions, and otherwise absent. To never
            overlap with it, report your subscriptions first, and start them once this key is absent.
        version_failing:
          type: boolean
          description: >-
            True if runs keep failing on the sender's version during its rollout, and otherwise absent. Fail a readiness
            probe then, so that the rollout pauses.
        etag: {type: string, description: 'In the response to a long-polling heartbeat. Send it as `seen` with the next one.'}
        disconnect_timeout_seconds:
          type: number
          format: double
          description: |
            In the response to a long-polling heartbeat. If the connection breaks, send another within this time. Absent if
            the service ignores all broken connections.
        lifeline:
          type: boolean
          description: >-
            True if `POST /v1/lifelines` may show this worker's crash sooner, and otherwise absent. Only long-polling heartbeats
            with `Coordsvc-Keep-Alive` get it.
        warnings:
          type: array
          description: One sentence for each ignored key that looks mistyped. Absent if there is none.
          items: {type: string}
    LifelineRequest:
      type: object
      required: [instance_id, incarnation, local_ip, local_port]
      properties:
        instance_id: {type: string, minLength: 1, maxLength: 255, description: "The same value as in the worker's heartbeats."}
        group: {type: string, nullable: true, minLength: 1, maxLength: 255, default: default, description: "The same value as in the worker's heartbeats."}
        incarnation: {type: string, minLength: 1, maxLength: 255, description: "The same value as in the worker's heartbeats."}
        local_ip: {type: string, maxLength: 255, description: "The IP address of the worker's end of this connection, without brackets."}
        local_port: {type: integer, minimum: 1, maximum: 65535, description: The port of that end.}
    Lifeline:
      type: object
      required: [instance_id, group, incarnation, direct]
      properties:
        instance_id: {type: string}
        group: {type: string}
        incarnation: {type: string}
        direct: {type: boolean, description: 'False if the service sees another address, as behind a proxy or NAT.'}
    Grant:
      type: object
      required: [subscription, fencing_token]
      properties:
        subscription: {type: string}
        fencing_token:
          type: integer
          format: int64
          minimum: 1
          description: Larger than every earlier one. Store it before you read the subscription's position.
        config:
          x-go-type: json.RawMessage
          description: A member's config. It is left out once the subscription runs, so keep it with the token.
        checkpoint: {$ref: '#/components/schemas/GrantedCheckpoint'}
        extra_step: {type: integer, format: int64, description: 'An operator asks for one more step. Each request has a higher number.'}

    GrantedCheckpoint:
      type: object
      description: |
        What earlier owners have saved; empty if none has. It is left out once the subscription runs.
      properties:
        json: {type: string, description: 'The value, as JSON text.'}
        continues:
          type: integer
          format: int64
          description: |
            Set if this worker's previous run was cut off, to that run's token. If the process still has that run's
            checkpoint in memory, it is newer, so use it instead of `json`.
        step: {$ref: '#/components/schemas/GrantedStep'}
        step_age_seconds:
          type: number
          format: double
          description: How long ago the last periodic step began, by the service's clock.

    Stop:
      type: object
      required: [subscription, fencing_token, reason]
      properties:
        subscription: {type: string}
        fencing_token: {type: integer, format: int64, minimum: 1}
        reason:
          type: string
          description: '`moved`, `drained`, `paused`, `removed`, `restarted` or `failed`. More may be added.'
        last:
          type: boolean
          description: |
            True during a drain if no other worker offers the subscription. In that case, stop it within 7 s of the
            drain's start.
        patience_seconds: {type: number, format: double, description: "Set if the move is not urgent, so that a running step may continue for this long. A later response may withdraw it."}

    CheckpointSave:
      type: object
      required: [subscription, fencing_token, sequence]
      properties:
        subscription: {type: string, minLength: 1, maxLength: 255}
        fencing_token: {type: integer, format: int64, description: 'The token of the grant.'}
        sequence:
          type: integer
          format: int64
          description: |
            A counter that starts at 1 and grows with each save under one token, so that a delayed heartbeat cannot
            bring back an older value. If a grant has ended without a stop order, send its last value with 0. The
            service does not store that as the checkpoint, but after a restore it keeps it as a former value.
        json:
          type: string
          nullable: true
          maxLength: 1024
          description: The value, as JSON text of up to 1 KiB. The text `null` clears it. Without this key, the value stays.
        step: {$ref: '#/components/schemas/StepReport'}
        step_age_seconds:
          type: number
          format: double
          nullable: true
          description: How long ago the last successful periodic step began. Without this key, the stored time stays.

    StepReport:
      type: object
      description: |
        The schedule and the results of a step. Send it when the handler starts, and with every later save. If a save
        lacks it, the service treats the handler as a long-running loop instead of a step. Counts begin at 0 with each
        grant, except `errors`.
      properties:
        every_seconds: {type: number, format: double, description: 'The period, if it has one.'}
        timeout_seconds: {type: number, format: double, description: 'When the worker cancels a step, if it does.'}
        due_in_seconds: {type: number, format: double, description: 'When the next step is due. It stays negative until that step has succeeded.'}
        succeeded: {type: integer, format: int64, description: 'How many steps have succeeded. The first ends the state `failing`.'}
        success_age_seconds: {type: number, format: double, description: 'How long ago the last of them ended.'}
        duration_seconds: {type: number, format: double, description: 'How long it took.'}
        failed: {type: integer, format: int64, description: 'How many steps have failed.'}
        errors: {type: integer, format: int64, description: 'How many have failed in a row, counted on from the grant''s `errors`.'}
        error: {type: string, maxLength: 16384, description: 'The last error. The service keeps 200 bytes.'}
        error_age_seconds: {type: number, format: double, description: 'How long ago it occurred.'}
        extra_step: {type: integer, format: int64, description: 'The grant''s `extra_step`, once a step that began after its arrival has succeeded.'}
        stop_in_seconds: {type: number, format: double, description: "If a running step is delaying a stop, the time until the worker cancels it. Until then, the subscription counts as served."}
        cut_by: {type: string, maxLength: 16384, description: "The setting because of which the step was cancelled, as text for the record of its run."}

    GrantedStep:
      type: object
      description: What the last owner has reported. If your period differs, follow `step_age_seconds` instead of `due_in_seconds`.
      required: [every_seconds, errors]
      properties:
        every_seconds: {type: number, format: double, description: 'Its period, or 0.'}
        due_in_seconds: {type: number, format: double, description: 'When the next step is due. If it is absent, the next step is a first one.'}
        errors: {type: integer, format: int64, description: 'How many steps in a row have failed.'}

    Step:
      type: object
      description: Absent unless the handler is a step whose worker reports its results.
      required: [every_seconds, late_seconds, not_run_yet, run_requested, errors]
      properties:
        every_seconds: {type: number, format: double, description: 'The period, or 0.'}
        due_at: {type: string, format: date-time, description: 'When the next step is due. It stays in the past until that step has succeeded.'}
        late_seconds: {type: number, format: double, description: 'The time since `due_at` plus the last duration. It is 0 below 5 s, without a period, and during a pause.'}
        not_run_yet: {type: boolean, description: 'True if no step of this subscription has ever succeeded.'}
        run_requested: {type: boolean, description: 'True until the step that an operator has asked for has succeeded.'}
        succeeded_at: {type: string, format: date-time, description: 'When the last successful step ended.'}
        duration_seconds: {type: number, format: double, description: 'How long it took.'}
        errors: {type: integer, format: int64, description: 'How many steps have failed since.'}
        error: {type: string, description: 'The last error, also if a success has followed.'}
        error_at: {type: string, format: date-time, description: 'When it occurred.'}

    ResultsRequest:
      type: object
      required: [instance_id, checkpoints]
      properties:
        instance_id: {type: string, minLength: 1, maxLength: 255, description: "The same value as in the worker's heartbeats."}
        group: {type: string, nullable: true, minLength: 1, maxLength: 255, default: default, description: "The same value as in the worker's heartbeats."}
        follows: {type: integer, format: int64, description: "The same value as in the worker's heartbeats. It lets the service detect that its store was restored."}
        checkpoints:
          type: array
          maxItems: 10000
          description: The checkpoints that have changed, up to 256 KiB in all.
          items: {$ref: '#/components/schemas/CheckpointSave'}

    ResultsReply:
      type: object
      required: [saved]
      properties:
        saved:
          type: array
          description: The receipts. Send a checkpoint again if it has none.
          items: {$ref: '#/components/schemas/CheckpointReceipt'}
        checkpoint_wait_seconds: {type: number, format: double, description: 'For this time, send only the checkpoints of stopped handlers.'}
        gather_seconds: {type: number, format: double, description: "During this time, collect the results of successful steps instead of sending each. A flush, an error or a stop may be sent at once."}

    CheckpointReceipt:
      type: object
      required: [subscription, fencing_token, sequence]
      properties:
        subscription: {type: string}
        fencing_token: {type: integer, format: int64}
        sequence: {type: integer, format: int64}
        refused: {type: string, description: 'Why the save was not stored. Do not send it again. Absent if it was stored.'}

    Checkpoint:
      type: object
      required: [subscription, saved_at]
      properties:
        subscription: {type: string}
        value:
          x-go-type: json.RawMessage
          description: Any JSON. Absent if there is none.
        saved_at: {type: string, format: date-time, description: 'When the service stored it.'}
        saved_by: {type: string, description: 'The worker. Absent if an operator has set or cleared the value.'}
        stepped_at: {type: string, format: date-time, description: 'When the period of a periodic step last began.'}

    CheckpointRequest:
      type: object
      required: [value]
      properties:
        value:
          x-go-type: json.RawMessage
          description: Any JSON but null, of up to 1 KiB. Workers and viewers can read it.

    FormerCheckpoint:
      type: object
      required: [subscription, cause, lost_at]
      properties:
        subscription: {type: string}
        cause: {type: string, description: '`removal`, `operator`, `restore`, `rollout` or `undo`. More may be added.'}
        lost_at: {type: string, format: date-time, description: 'When it became a former value.'}
        earlier: {type: boolean, description: "True if a newer former value of the same cause exists."}
        value:
          x-go-type: json.RawMessage
          description: Any JSON. Absent if there was none.
    FormerCheckpointList:
      type: object
      required: [items, next_cursor, total]
      properties:
        items:
          type: array
          items: {$ref: '#/components/schemas/FormerCheckpoint'}
        next_cursor: {type: string, nullable: true}
        total: {type: integer, minimum: 0}
    UndoRequest:
      type: object
      required: [pattern]
      properties:
        pattern: {type: string, minLength: 1, maxLength: 255, description: 'A name, a range, or an open range such as `tenant-{..}`.'}
        cause: {type: string, maxLength: 255, description: 'Only the values with this cause. It is required if they have several.'}
        within_seconds: {type: number, format: double, minimum: 0, description: "Only the values that were lost within this many seconds. 0 means no limit."}
        earlier: {type: boolean, description: "Take each subscription's oldest matching value instead of its newest, to undo a repeated mistake."}
    GroupExport:
      type: object
      required: [format, group, taken_at, highest_token, running, subscriptions]
      properties:
        format: {type: string, description: 'Always `coordsvc-group-1`.'}
        group: {type: string}
        taken_at: {type: string, format: date-time, description: 'When the export, or its backup, was made.'}
        highest_token: {type: integer, format: int64, description: 'No fencing token of the group is higher.'}
        running: {type: integer, description: 'The subscriptions that had an owner. An import repeats their later work.'}
        workload: {$ref: '#/components/schemas/WorkloadRequest'}
        subscriptions:
          type: array
          items: {$ref: '#/components/schemas/ExportedSubscription'}
        former_checkpoints:
          type: array
          description: The former values, except those of rollouts. Only `export-with-former` has them.
          items: {$ref: '#/components/schemas/ExportedFormer'}
    ExportedFormer:
      type: object
      required: [subscription, cause, lost_at]
      properties:
        subscription: {type: string, minLength: 1, maxLength: 255}
        cause: {type: string, maxLength: 255, description: 'As in a former checkpoint.'}
        lost_at: {type: string, format: date-time, description: 'When it became a former value.'}
        checkpoint_json: {type: string, maxLength: 1024, description: 'The value, as JSON text.'}
        earlier: {type: boolean, description: "True if a newer former value of the same cause exists."}
        passed_over: {type: boolean, description: "True if `keep_removed` no longer restores this value when the member is added again."}
        pause_reason: {type: string, maxLength: 255, description: 'It is set if a removed member was paused.'}
        paused_until: {type: string, format: date-time, description: 'When that pause ends by itself, if it does.'}
    ExportedSubscription:
      type: object
      required: [subscription]
      properties:
        subscription: {type: string, minLength: 1, maxLength: 255}
        member: {type: boolean}
        config:
          x-go-type: json.RawMessage
          description: The config, if the subscription is a member.
        pause_reason: {type: string, maxLength: 255, description: 'It is set if the subscription is paused.'}
        paused_until: {type: string, format: date-time, description: 'When the pause ends by itself, if it does.'}
        checkpoint_json: {type: string, maxLength: 1024, description: 'The value, as JSON text. Without it, an import clears the checkpoint.'}
        stepped_at: {type: string, format: date-time, description: 'When the last period began.'}
        step: {$ref: '#/components/schemas/ExportedStep'}
    ExportedStep:
      type: object
      required: [every_seconds]
      properties:
        every_seconds: {type: number, format: double, minimum: 0}
        due_at: {type: string, format: date-time}
        succeeded_at: {type: string, format: date-time}
        duration_seconds: {type: number, format: double, minimum: 0}
    ImportRequest:
      type: object
      required: [highest_token, subscriptions]
      properties:
        highest_token: {type: integer, format: int64, description: "The export's `highest_token`. If this cluster's tokens are lower, only a dry run is accepted."}
        dry_run: {type: boolean, description: "If true, nothing is changed. A dry run does not check quotas."}
        subscriptions:
          type: array
          maxItems: 1000
          description: Some or all of the export's.
          items: {$ref: '#/components/schemas/ExportedSubscription'}
        former_checkpoints:
          type: array
          maxItems: 1000
          description: Some or all of the export's. They join the former values that the group has.
          items: {$ref: '#/components/schemas/ExportedFormer'}
    ImportReply:
      type: object
      required: [members, checkpoints, pauses, running, needs_handoff]
      properties:
        members: {type: integer, description: "The members that are new, or whose config changes."}
        checkpoints: {type: integer, description: "The checkpoints whose value changes."}
        pauses: {type: integer, description: "The pauses that are new."}
        running: {type: integer, description: 'The subscriptions that have an owner here.'}
        former_checkpoints: {type: integer, description: 'The former values in the request.'}
        needs_handoff: {type: boolean, description: "True if the export is from another cluster, whose fencing tokens may be higher. Call `POST /v1/leader/handoff` first, because a new leader derives higher tokens from its clock."}
    AcceptRequest:
      type: object
      required: [pattern]
      properties:
        pattern: {type: string, minLength: 1, maxLength: 255, description: 'A name, a range, or an open range such as `tenant-{..}`.'}
    AcceptReply:
      type: object
      required: [accepted]
      properties:
        accepted:
          type: array
          description: The subscriptions that had the alarm.
          items: {type: string}
    Undone:
      type: object
      required: [changed]
      properties:
        changed:
          type: array
          description: The subscriptions that have their former values again.
          items: {type: string}
    CheckpointList:
      type: object
      required: [items, next_cursor, total]
      properties:
        items:
          type: array
          items: {$ref: '#/components/schemas/Checkpoint'}
        next_cursor: {type: string, nullable: true}
        total: {type: integer, minimum: 0}
    Member:
      type: object
      required: [subscription]
      properties:
        subscription: {type: string, minLength: 1, maxLength: 255, description: 'One name, without a range.'}
        config:
          x-go-type: json.RawMessage
          description: Any JSON of up to 1 KiB. Workers and viewers can read it. Null is the same as none.
    Owners:
      type: object
      required: [version, owners]
      properties:
        version: {type: integer, format: int64, minimum: 0, description: "The map's version, which only grows, even across leaders. Ignore a map with a lower version than you have."}
        owners:
          type: array
          description: The workers that serve something.
          items: {$ref: '#/components/schemas/Owner'}
    Owner:
      type: object
      required: [instance_id, address, subscriptions]
      properties:
        instance_id: {type: string}
        address: {type: string, nullable: true, description: 'The worker''s label `address`.'}
        subscriptions:
          type: array
          items: {type: string}
    MemberRequest:
      type: object
      description: Other keys are rejected, because sending a config without this wrapper would erase the stored one.
      maxProperties: 1
      properties:
        config:
          x-go-type: json.RawMessage
          description: As in a `Member`.
    MemberEdit:
      type: object
      properties:
        put:
          type: array
          maxItems: 1000
          description: The members to add, or to give another config.
          items: {$ref: '#/components/schemas/Member'}
        remove:
          type: array
          maxItems: 1000
          description: The names to remove. None may be in `put` too.
          items: {type: string, minLength: 1, maxLength: 255}
    MemberCounts:
      type: object
      required: [added, changed, removed]
      properties:
        added: {type: integer, minimum: 0}
        changed: {type: integer, minimum: 0, description: 'The members that got another config.'}
        removed: {type: integer, minimum: 0}
    MemberList:
      type: object
      required: [items, next_cursor, total]
      properties:
        items:
          type: array
          items: {$ref: '#/components/schemas/Member'}
        next_cursor: {type: string, nullable: true}
        total: {type: integer, minimum: 0}
    WhenCutOff:
      type: string
      description: |
        A worker's behaviour while its heartbeats get no response. With `continue` (the default), it keeps working, and
        the fencing token protects the data. With `stop`, it stops everything one heartbeat timeout after it sent the
        last heartbeat that was answered.
      enum: [continue, stop]
      x-enum-varnames: [CutOffContinue, CutOffStop]
    WorkloadRequest:
      type: object
      required: [subscriptions]
      properties:
        subscriptions:
          type: array
          maxItems: 1000
          description: Names, or ranges such as `invoices-{0..15}`, for up to 10,000 names in 32 KiB. It may be empty.
          items: {type: string, minLength: 1, maxLength: 255}
        jobs:
          type: object
          maxProperties: 1000
          description: >-
            The period of each job in seconds, which counts from its declaration and wins over what its runs send. A job
            that is no longer listed is retired. A request without this key leaves the jobs as they are.
          additionalProperties: {type: number, format: double, minimum: 1, maximum: 3456000}
        alert_after_seconds:
          type: number
          format: double
          minimum: 1
          maximum: 3456000
          description: How long a subscription may be free or stopping before `subscription.unserved`. The default is 30.
        start_within_seconds:
          type: number
          format: double
          minimum: 1
          maximum: 86400
          description: >-
            How long a start may take. The service then tries another worker, and raises the alarm. The default is 300.
        return_within_seconds:
          type: number
          format: double
          minimum: 0
          maximum: 86400
          description: How long work waits for the same `instance_id` to return. The default is 0.
        keep_removed_seconds:
          type: number
          format: double
          minimum: 0
          maximum: 2592000
          description: A member that is added again within this time gets its checkpoint and its pause back. The default is 0.
        dismiss_after_seconds:
          type: number
          format: double
          minimum: 0
          maximum: 2592000
          description: >-
            An orphan that is not declared is dismissed once it has had no worker for this long. The default is 0, which
            dismisses none. The orphans of a group that is left without any work stay, unless `min_workers` is 0.
        stable_for_seconds:
          type: number
          format: double
          minimum: 1
          maximum: 3600
          description: How long a version must last for its rollout to be complete. The default is 60.
        min_workers:
          type: integer
          minimum: 0
          maximum: 1000000
          description: >-
            With fewer healthy workers that have work, `subscription.understaffed` is raised after `alert_after`. Placed
            workers count even without work, and so do idle jobs. 0 says that the group scales to zero.
        shared_subscriptions:
          type: boolean
          description: Whether several healthy workers may report one subscription without a conflict. The default is false.
        heartbeat_timeout_seconds:
          type: number
          format: double
          minimum: 5
          maximum: 86400
          description: >-
            How long a worker may send no heartbeat before it is stale. The default is the service's setting. A shorter
            timeout applies to each worker from its next heartbeat on.
        stuck_after_seconds:
          type: number
          format: double
          minimum: 0
          maximum: 604800
          description: >-
            How long work may be in flight without progress. 0 turns the check off. The default is the service's setting.
        max_behind_seconds:
          type: number
          format: double
          minimum: 0
          maximum: 2592000
          description: >-
            A subscription whose `behind_seconds` has exceeded this for `alert_after` without shrinking raises
            `subscription.stalled`. The default is 0, which means no limit.
        report_within_seconds:
          type: number
          format: double
          minimum: 0
          maximum: 86400
          description: >-
            How often handlers report their progress. One that makes no report for this time is stalled.
            The default is 0, which turns the check off.
        place:
          type: boolean
          description: >-
            Whether the service gives work to senders of `can_serve`. With false, it only watches. The default is true.
        when_cut_off: {$ref: '#/components/schemas/WhenCutOff'}
        logs_url:
          type: string
          maxLength: 2048
          description: >-
            A template for the link from each run to its logs. It may have `{group}`, `{subscription}`, `{instance_id}`
            and `{version}`. `{from}` and `{to}` are times in RFC 3339, and `{from_ms}` and `{to_ms}` Unix milliseconds.
        source:
          type: string
          maxLength: 255
          description: >-
            The set of files that the workload comes from, for `coordsvc apply --prune`. If it is absent, the workload
            keeps its source. An empty string removes it. To replace one source by another, also send `if_updated_at`.
        applied: {type: boolean, description: '`coordsvc apply` sends true, to set `applied_by`.'}
        if_updated_at:
          type: string
          maxLength: 64
          description: >-
            Replace the workload only if its `updated_at` is still this time. An empty string requires that the group
            declares nothing. A dry run does not check this.
    Workload:
      type: object
      required: [group, subscriptions, alert_after_seconds, start_within_seconds, return_within_seconds, place, when_cut_off, updated_at, counts]
      properties:
        group: {type: string}
        subscriptions:
          type: array
          items: {type: string}
        jobs:
          type: object
          description: The period of each declared job in seconds. Absent for none.
          additionalProperties: {type: number, format: double}
        alert_after_seconds: {type: number, format: double}
        start_within_seconds: {type: number, format: double}
        return_within_seconds: {type: number, format: double}
        report_within_seconds: {type: number, format: double}
        keep_removed_seconds: {type: number, format: double, description: 'Absent if it is 0.'}
        dismiss_after_seconds: {type: number, format: double, description: 'Absent if it is 0.'}
        max_behind_seconds: {type: number, format: double, description: 'Absent if it is 0.'}
        stable_for_seconds: {type: number, format: double}
        min_workers: {type: integer, description: 'Absent unless the workload sets it.'}
        shared_subscriptions: {type: boolean, description: 'Absent if it is false.'}
        heartbeat_timeout_seconds: {type: number, format: double, description: 'Absent unless the workload sets it.'}
        stuck_after_seconds: {type: number, format: double, description: 'Absent unless the workload sets it.'}
        warnings:
          type: array
          description: The settings that have no effect, because the service's file sets them for this group. Absent for none.
          items: {type: string}
        place: {type: boolean}
        when_cut_off: {$ref: '#/components/schemas/WhenCutOff'}
        logs_url: {type: string}
        source: {type: string, description: 'The set of files that it comes from. Absent for none.'}
        applied_by: {type: string, description: '`team` if a token that is limited to some groups has applied it from a file, and `admin` for any other token. Otherwise absent.'}
        watched: {type: boolean, description: "True if the group's workers choose their own work. Otherwise absent."}
        updated_at: {type: string, format: date-time, nullable: true, description: 'Null if the group declares nothing.'}
        health: {$ref: '#/components/schemas/GroupHealth'}
        counts: {$ref: '#/components/schemas/WorkloadCounts'}
        capacity: {$ref: '#/components/schemas/Capacity'}
        changes: {$ref: '#/components/schemas/WorkloadChanges'}
    GroupHealth:
      type: object
      required: [state, reason, since, working, total]
      properties:
        state:
          type: string
          description: >-
            `fine`; `changing` while work moves or has just gone down; `degraded` while a person is needed; or `down`
            if in addition nothing works. More may be added.
        reason: {type: string, description: "The reason for the state, as text for people."}
        since: {type: string, format: date-time, nullable: true, description: "When the oldest problem began. It is null unless the state is `degraded` or `down`."}
        working: {type: integer, minimum: 0, description: 'The subscriptions that are running or handing over.'}
        total: {type: integer, minimum: 0, description: "All subscriptions that are declared, offered or watched."}
        tally: {$ref: '#/components/schemas/Tally'}
        alarms:
          type: array
          description: The open alarms, the most urgent first. Absent if there are none.
          items: {$ref: '#/components/schemas/Alarm'}
    Alarm:
      type: object
      required: [type, count, since, reason]
      properties:
        type: {type: string, description: 'The type of the event that raises it, such as `subscription.orphaned`.'}
        count: {type: integer, minimum: 0, description: 'How many subscriptions or workers it is about.'}
        since: {type: string, format: date-time, nullable: true, description: 'When the problem began.'}
        reason: {type: string, description: 'The problem and its most common cause, in words for people.'}
        advice: {type: string, description: 'What to do next, in words for people.'}
    Tally:
      type: object
      description: A group's subscriptions by condition. Each is counted once, so the numbers add up to the total.
      required: [running, handing_over, without_worker, unserved, stalled, crash_looping, paused]
      properties:
        running: {type: integer, minimum: 0, description: 'A healthy worker runs them.'}
        handing_over: {type: integer, minimum: 0, description: "They are watched, and all of their workers are shutting down."}
        without_worker: {type: integer, minimum: 0, description: 'No worker runs them, and their alarm is not raised yet.'}
        unserved: {type: integer, minimum: 0, description: 'No worker runs them, and their alarm is raised.'}
        stalled: {type: integer, minimum: 0, description: 'They have a worker, but make no progress.'}
        crash_looping: {type: integer, minimum: 0, description: "They are watched, and their workers keep crashing."}
        paused: {type: integer, minimum: 0, description: 'An operator has paused them.'}
        idle: {type: integer, minimum: 0, description: 'They belong to a job that is between two runs. Absent for none.'}
    Rollout:
      type: object
      required: [group, verdict, version, versions, longest_gap_seconds, counts]
      properties:
        group: {type: string}
        verdict:
          type: string
          description: |
            It is `failing` while `version` keeps failing in a rollout, and `complete` once all work has lasted on it for
            the workload's `stable_for`. Watched work is complete even if idle workers of other versions are left. Its
            rollout may also have ended as `failing` or `abandoned`, which shows until the version runs again. Otherwise
            it is `progressing`. More may be added.
        version: {type: string, nullable: true, description: "The version that the verdict is about. It is null if its workers have no such label."}
        versions:
          type: array
          description: The group's versions, from the oldest to the one that the verdict is about.
          items: {$ref: '#/components/schemas/RolloutVersion'}
        longest_gap_seconds:
          type: number
          format: double
          description: |
            The longest time for which a subscription did not run in the rollout of `version`, or in the one that was
            undone to it, including gaps that have not ended. Without such a rollout, it counts since `version` appeared.
        longest_overlap_seconds:
          type: number
          format: double
          description: The longest time for which two watched workers ran one subscription. Absent for none, and for shared subscriptions.
        steps: {type: integer, description: 'How many subscriptions are steps, apart from the paused ones. Absent for none.'}
        stepped: {type: integer, description: "How many of those had their last success on `version`."}
        waiting_for: {type: string, description: "One thing that the rollout is still waiting for, as text for people."}
        crashes: {type: integer, minimum: 0, description: 'How many processes have crashed in the newest rollout of `version`, and in the hour after it. Absent for none.'}
        untested: {type: boolean, description: 'True if `version` has not run, because the group is an idle job or has scaled to zero.'}
        watched: {type: boolean, description: "True if the group's work is watched rather than placed."}
        dashboard_url: {type: string, description: "The dashboard's page for the rollout of `version`. It is absent without a rollout, or without `--dashboard-url`."}
        counts: {$ref: '#/components/schemas/WorkloadCounts'}
        judgement: {$ref: '#/components/schemas/RolloutJudgement'}
        uncertain: {type: boolean, description: 'True if coordsvc, its store or the bus was down during the rollout, so that the longest gap may be wrong.'}
    RolloutJudgement:
      type: object
      description: Present for watched work. The dashboard and the group's health show the same result.
      required: [verdict, summary, old_workers]
      properties:
        verdict:
          type: string
          description: The same as the `verdict` beside this object.
        summary: {type: string, description: 'The verdict as a sentence for people.'}
        old_workers: {type: integer, minimum: 0, description: 'The workers of other versions that are left, with or without work.'}
        newest_worker_seconds: {type: number, format: double, description: "How long ago the version's newest worker started. Absent if it has no worker."}
    RolloutVersion:
      type: object
      required: [version, workers, subscriptions, bad_runs, stalled, failing]
      properties:
        version: {type: string, nullable: true}
        workers: {type: integer, minimum: 0, description: "The version's workers that are healthy or still draining."}
        subscriptions: {type: integer, minimum: 0, description: "The subscriptions that the version's workers own."}
        bad_runs: {type: integer, minimum: 0, description: 'Its runs that failed or crashed in the last hour.'}
        stalled: {type: integer, minimum: 0, description: 'Its stalled subscriptions.'}
        failing:
          type: array
          description: |
            Up to 20 subscriptions that fail on the version, starting with those because of which it counts as failing.
            If the list is empty, the version is not failing.
          items: {type: string}
    RolloutHistory:
      type: object
      required: [rollouts]
      properties:
        rollouts:
          type: array
          description: The newest first.
          items: {$ref: '#/components/schemas/RolloutRecord'}
    RolloutRecord:
      type: object
      required: [version, from, began_at, ended_at, verdict, moves, longest_gap_seconds]
      properties:
        version: {type: string, nullable: true, description: 'The new version; null if its workers have no such label.'}
        from:
          type: array
          description: The versions that it replaces. Workers without the label have an empty one.
          items: {type: string}
        began_at: {type: string, format: date-time, description: 'When the first worker of the version joined.'}
        ended_at: {type: string, format: date-time, nullable: true, description: 'Null while it lasts. Once it has been complete, this time and its figures stay.'}
        verdict:
          type: string
          description: |
            `progressing`, `paused` or `failing` while it lasts. Then `complete`, `failing`, or `abandoned` if it was undone
            or replaced without failing. A crash loop within an hour makes a complete one `failing`. More may be added.
        moves: {type: integer, minimum: 0, description: 'How often a subscription was granted again, retries included.'}
        longest_gap_seconds:
          type: number
          format: double
          description: The longest time for which a subscription did not run, until it started again.
        longest_overlap_seconds:
          type: number
          format: double
          description: The longest time for which two watched workers ran one subscription. Absent for none, and for shared subscriptions.
        crashes: {type: integer, minimum: 0, description: 'How many processes of the new version crashed. Absent for a rollout from before coordsvc counted them.'}
        failed_runs: {type: integer, minimum: 0, description: 'How many runs of placed work failed on the new version during the rollout. Absent for none.'}
        afterwards: {$ref: '#/components/schemas/RolloutAfterwards'}
        reason: {type: string, description: "For watched work, why the rollout ended without being complete, as text for people."}
        summary: {type: string, description: 'The verdict as a sentence for people.'}
        first_drain_at:
          type: string
          format: date-time
          description: |
            For watched work whose old workers drained before `began_at`, the start of the first drain whose work the
            new version took over. The rollout's duration then counts from this time.
        uncertain: {type: boolean, description: 'True if coordsvc, its store or the bus was down during the rollout, so that its times may be wrong.'}
    RolloutAfterwards:
      type: object
      description: The trouble that a version has had in the hour after its rollout was complete. Absent for none.
      required: [crashes, failed_runs, incidents]
      properties:
        crashes: {type: integer, minimum: 0, description: 'How many of its processes have crashed.'}
        failed_runs: {type: integer, minimum: 0, description: 'How many runs of placed work have failed on it.'}
        longest_gap_seconds:
          type: number
          format: double
          description: The longest gap since the version began to fail, also that of a rollback. Absent for none.
        incidents:
          type: array
          description: The ids of the incidents that this has caused.
          items: {type: string}
    Explanation:
      type: object
      required: [group, subscription, summary, workers, worker_count, next]
      properties:
        group: {type: string}
        subscription: {type: string, nullable: true}
        summary: {type: string, description: 'Why the subscription is where it is, or why balancing moves nothing.'}
        workers:
          type: array
          description: Up to 100 workers, in the order in which they would get the work.
          items: {$ref: '#/components/schemas/ExplainedWorker'}
        worker_count: {type: integer, minimum: 0, description: 'All workers, also those that are not listed.'}
        next:
          type: array
          description: What happens next, the earliest first.
          items: {$ref: '#/components/schemas/ExplainedStep'}
    ExplainedWorker:
      type: object
      required: [instance_id, version, subscriptions, objection, forbids, until]
      properties:
        instance_id: {type: string}
        version: {type: string, nullable: true}
        subscriptions: {type: integer, minimum: 0, description: "The subscriptions that the worker has, or is about to get."}
        objection:
          type: string
          nullable: true
          description: |
            Why this worker is not chosen, such as `is full`. It is null for the worker that would get the subscription
            next. In a group's explanation, it is null for each worker that can get work from balancing.
        forbids: {type: boolean, description: "True if the objection rules the worker out. If it is false, the worker would get the work if there were no better one."}
        until: {type: string, format: date-time, nullable: true, description: "When the objection expires, if it does so by itself."}
    ExplainedStep:
      type: object
      required: [what, at]
      properties:
        what: {type: string, description: 'The step, as a sentence.'}
        at: {type: string, format: date-time, nullable: true, description: 'Null if the step waits for a change.'}
    WorkloadCounts:
      type: object
      required: [declared, served, missing, unserved, paused]
      properties:
        declared: {type: integer, minimum: 0, description: 'Subscriptions that the workload names or a healthy worker offers.'}
        served: {type: integer, minimum: 0, description: 'Declared subscriptions that a worker runs.'}
        missing: {type: integer, minimum: 0, description: 'Declared subscriptions that are neither served nor paused.'}
        unserved: {type: integer, minimum: 0, description: 'Missing subscriptions for which the service emitted `subscription.unserved`.'}
        paused: {type: integer, minimum: 0, description: 'Subscriptions that an operator has paused.'}
    WorkloadList:
      type: object
      required: [items, next_cursor, total]
      properties:
        items:
          type: array
          description: The workloads of this page.
          items: {$ref: '#/components/schemas/ListedWorkload'}
        next_cursor: {type: string, nullable: true, description: 'Pass it as `cursor` for the next page; null on the last.'}
        total: {type: integer, minimum: 0, description: 'How many groups have a workload.'}
    ListedWorkload:
      type: object
      required: [group]
      properties:
        group: {type: string}
        source: {type: string, description: 'The set of files that it comes from. Absent for none.'}
        applied_by: {type: string, description: '`team` if a token that is limited to some groups has applied it from a file, and `admin` for any other token. Otherwise absent.'}
        prunable: {type: boolean, description: 'True if your `coordsvc apply --prune` removes it once the files of its source lack it. Otherwise absent.'}
    WorkloadChanges:
      type: object
      required: [added, removed, moves]
      properties:
        added:
          type: array
          description: Names that were not declared before.
          items: {type: string}
        removed:
          type: array
          description: Names that are no longer declared. They keep running while a worker offers them.
          items: {type: string}
        moves:
          type: array
          description: In a dry run, the subscriptions that would get another owner at once.
          items: {$ref: '#/components/schemas/Move'}
    Move:
      type: object
      required: [subscription, from, to]
      properties:
        subscription: {type: string}
        from: {type: string, nullable: true, description: 'The present owner; null for none.'}
        to: {type: string, nullable: true, description: 'The next owner; null for none.'}
    PlacementCondition:
      type: string
      description: A `missing` subscription becomes `unserved` when the service emits `subscription.unserved` for it.
      enum: [served, missing, unserved, paused]
      x-enum-varnames: [ConditionServed, ConditionMissing, ConditionUnserved, ConditionPaused]
    Placement:
      type: object
      required: [group, subscription, condition, phase, since, owner, fencing_token, next_owner, served_by, missing_since, reason, failure, retry_at, pause, work, stalled]
      properties:
        group: {type: string}
        subscription: {type: string}
        state:
          type: string
          description: >-
            One word for people: `served`, `starting`, `stopping`, `waiting`, `failing`, `resting`, `stalled`, `conflict`,
            `paused` or `idle`. More may be added.
        state_since: {type: string, format: date-time, description: "When the subscription last worked, or since when it has been served or paused. It is absent if that is unknown."}
        cause: {type: string, description: 'Why it does not work, in words for people: the handler''s error, for example. For an idle job, its last run and the next. Absent while it is served.'}
        condition: {$ref: '#/components/schemas/PlacementCondition'}
        phase:
          type: string
          description: >-
            One of `free`, `starting`, `serving` and `stopping`. If a worker without `can_serve` serves the
            subscription, it is `free`.
        since: {type: string, format: date-time, description: 'When the phase began.'}
        owner: {type: string, nullable: true, description: 'The worker that the service gave it to.'}
        fencing_token: {type: integer, format: int64, minimum: 0, description: 'The token of the newest owner; 0 before the first.'}
        next_owner: {type: string, nullable: true, description: 'The worker that gets it after the stop. While it is still `serving`, that worker prepares it.'}
        served_by:
          type: array
          description: Up to 20 healthy workers that report it.
          items: {type: string}
        missing_since: {type: string, format: date-time, nullable: true, description: 'Null while it is served or paused.'}
        reason:
          type: string
          nullable: true
          description: |
            Why it is missing: `no_worker`, `no_room`, `gathering`, `starting`, `stopping`, `failed`, `failing`,
            `resting`, `awaiting_return` or `claimed`. A `failing` one has had two bad runs in a row, and stays missing
            until a run has lasted. Work that has a worker can be `messages_fail` or `behind`. More may be added.
        failure: {type: string, nullable: true, description: 'The reason of its newest refusal or failed start. Null again after it was served for ten minutes.'}
        retry_at: {type: string, format: date-time, nullable: true, description: 'When a rest or a wait ends.'}
        pause:
          description: Null unless it is paused.
          x-go-type: '*Pause'
          x-go-type-skip-optional-pointer: true
          anyOf: [{$ref: '#/components/schemas/Pause'}, {type: object, nullable: true, enum: [null]}]
        work:
          description: The progress in the newest heartbeat; null if it has none.
          x-go-type: '*Work'
          x-go-type-skip-optional-pointer: true
          anyOf: [{$ref: '#/components/schemas/Work'}, {type: object, nullable: true, enum: [null]}]
        stalled: {type: boolean, description: 'It is behind and its position does not move, or its handler has stopped reporting.'}
        step: {$ref: '#/components/schemas/Step'}
        job: {$ref: '#/components/schemas/Job'}
        undeclared: {type: boolean, description: "True if the subscription is only watched: no workload declares it, and no worker offers it."}
        left_by: {type: string, description: "The watched worker that has left the subscription, while it needs a new owner."}
        pinned_to: {type: string, description: 'The worker to which an operator has moved it, or is moving it. Balancing leaves it there.'}
        weight: {type: number, format: double, description: 'Its load over the last minutes, where 1 is the group''s average. Absent unless it reports `load`.'}
        member: {type: boolean, description: "True if the subscription was added as a member, rather than by the workload."}
        config:
          x-go-type: json.RawMessage
          description: Its member's config.
        runs:
          type: array
          description: The newest first. Only the call that reads one subscription has it.
          items: {$ref: '#/components/schemas/Run'}
    Job:
      type: object
      description: Present if the subscription is a job's.
      required: [next_run_within_seconds, due_at]
      properties:
        next_run_within_seconds: {type: number, format: double}
        due_at: {type: string, format: date-time, description: 'By when the next run must begin, or should have.'}
        succeeded_at: {type: string, format: date-time, description: 'Absent if no run has succeeded.'}
        trouble: {type: string, description: '`failed`, `missed` or `overran`. Absent for none. More may be added.'}
        runs:
          type: array
          description: The last runs that have ended, the newest first. Only the call that reads one subscription has it.
          items: {$ref: '#/components/schemas/JobRun'}
    JobRun:
      type: object
      required: [instance_id, result, began_at, duration_seconds]
      properties:
        instance_id: {type: string}
        version: {type: string, description: 'The run''s label `version`.'}
        result: {type: string, description: '`succeeded`, `failed`, `interrupted` or `lost`. More may be added.'}
        began_at: {type: string, format: date-time}
        duration_seconds: {type: number, format: double, description: 'For a lost run, until its last heartbeat, and for an interrupted one, until its signal. It is 0 if it is unknown.'}
        exit_code: {type: integer, description: 'Absent if the run has reported none.'}
        stderr: {type: string, description: 'The work''s error or the last lines of standard error, if a bad run has reported them.'}
    Run:
      type: object
      description: |
        The period in which one worker owns a subscription under one fencing token. A failed preparation is a run too,
        with the token 0.
      required: [instance_id, version, fencing_token, granted_at, ready_at, ended_at, end, detail]
      properties:
        instance_id: {type: string}
        version: {type: string, nullable: true, description: 'The worker''s label `version`.'}
        fencing_token: {type: integer, format: int64, minimum: 0}
        granted_at: {type: string, format: date-time, description: 'When the worker got the subscription. If it has waited for a replacement, it is when that stopped.'}
        ready_at: {type: string, format: date-time, nullable: true, description: 'Null if it has not started.'}
        ended_at: {type: string, format: date-time, nullable: true, description: 'Null while it is open. After a crash, it is when the worker was last seen or connected, or restarted.'}
        end:
          type: string
          nullable: true
          description: |
            Null while it is open. The bad ends are `failed` and `crashed`. The others are `moved`, `drained`, `paused`,
            `handed_back`, `removed`, `restarted`, `forced` and `cut_off`. If a process that seemed to have crashed
            returns, `cut_off` replaces `crashed`. More may be added.
        worker_end:
          type: string
          description: How the worker's process ended, if that ended the run, as `stopped`, `crashed` or `stale`. More may be added.
        detail: {type: string, nullable: true, description: 'The handler''s error, or the cause of the move; at most 200 bytes.'}
        logs_url: {type: string, description: 'The address of its logs, if the workload has a `logs_url`.'}
        gap_seconds: {type: number, format: double, minimum: 0, description: 'For how long no other run had been going when this one started, if that is known.'}
        repeats: {$ref: '#/components/schemas/Repeats'}
    Repeats:
      type: object
      description: Present if a run also stands for those before it, which failed or crashed in the same way.
      required: [count, first_granted_at]
      properties:
        count: {type: integer, minimum: 2, description: 'The number of those runs, including the last.'}
        first_granted_at: {type: string, format: date-time, description: 'When the first of them began.'}
        first_detail: {type: string, description: 'The error of the first of them.'}
    PlacementList:
      type: object
      required: [items, next_cursor, total]
      properties:
        items:
          type: array
          items: {$ref: '#/components/schemas/Placement'}
        next_cursor: {type: string, nullable: true}
        total: {type: integer, minimum: 0}
    Selection:
      type: object
      properties:
        subscriptions:
          type: array
          maxItems: 1000
          description: Names, or ranges such as `invoices-{0..15}`. If the group lacks one, nothing is changed.
          items: {type: string, minLength: 1, maxLength: 255}
        all: {type: boolean, description: 'Send true in place of `subscriptions`, for the whole group.'}
    PauseManyRequest:
      type: object
      required: [reason]
      properties:
        subscriptions:
          type: array
          maxItems: 1000
          description: Names, or ranges such as `invoices-{0..15}`. If the group lacks one, nothing is changed.
          items: {type: string, minLength: 1, maxLength: 255}
        all: {type: boolean, description: 'Send true in place of `subscriptions`, for the whole group.'}
        reason: {type: string, minLength: 1, maxLength: 255, description: 'Shown on the dashboard and in the event.'}
        duration_seconds:
          type: number
          format: double
          minimum: 1
          maximum: 31536000
          description: The service resumes the subscriptions after this time. The default is never.
    Remedied:
      type: object
      required: [changed, skipped]
      properties:
        changed:
          type: array
          description: The subscriptions to which the call applied.
          items: {type: string}
        skipped: {type: integer, minimum: 0, description: 'How many of the chosen ones it did not apply to.'}
    Capacity:
      type: object
      required: [workers, places, used]
      properties:
        workers: {type: integer, minimum: 0, description: 'The healthy workers that send `can_serve`, and are not cordoned.'}
        places: {type: integer, minimum: 0, description: 'The sum of their capacities. One without a limit has `--max-subscriptions`.'}
        used: {type: integer, minimum: 0, description: "The subscriptions that have an owner, including owners that are draining."}
        service_limit:
          type: integer
          minimum: 1
          description: The service's `--max-subscriptions`, if that limits a worker. A higher `capacity` does not raise it.
        can_lose:
          type: integer
          minimum: 0
          description: |
            How many workers the group can lose, the largest first, before a subscription has no room. It is absent if
            the group has no workers, if they offer different subscriptions, or if some are watched.
    PauseRequest:
      type: object
      required: [reason]
      properties:
        reason: {type: string, minLength: 1, maxLength: 255, description: 'Shown on the dashboard and in the event.'}
        duration_seconds:
          type: number
          format: double
          minimum: 1
          maximum: 31536000
          description: The service resumes the subscription after this time. The default is never.
    Pause:
      type: object
      required: [reason, since, until]
      properties:
        reason: {type: string}
        since: {type: string, format: date-time}
        until: {type: string, format: date-time, nullable: true, description: 'Null for no end.'}
    Loss:
      type: object
      required: [subscription, holder, fencing_token]
      properties:
        subscription: {type: string}
        holder: {type: string, description: 'The worker that has it now. The sender''s own id means a newer process under that id. For a replacement, it can be empty.'}
        fencing_token:
          type: integer
          format: int64
          minimum: 0
          description: The token of the holder's claim; 0 if the service knows of no such claim.
    DirectiveType:
      type: string
      description: '`drain` asks the worker to announce a shutdown and leave. Ignore types that you do not know.'
      enum: [drain]
    MoveRequest:
      type: object
      maxProperties: 1
      properties:
        to: {type: string, nullable: true, minLength: 1, maxLength: 255, description: 'The instance id of the next owner. Without it, the service chooses another worker.'}
    CordonRequest:
      type: object
      properties:
        reason: {type: string, nullable: true, maxLength: 1024, description: 'The reason, for other operators.'}
    Cordon:
      type: object
      required: [reason, since, remaining]
      properties:
        reason: {type: string, nullable: true}
        since: {type: string, format: date-time}
        remaining: {type: integer, minimum: 0, description: 'How many subscriptions the worker still owns.'}
    DirectiveRequest:
      type: object
      required: [type]
      properties:
        type: {$ref: '#/components/schemas/DirectiveType'}
        reason: {type: string, nullable: true, maxLength: 1024, description: 'The reason, which the worker receives.'}
    Directive:
      type: object
      required: [type]
      properties:
        type:
          type: string
          description: '`drain` asks the worker to announce a shutdown and leave. Ignore types that you do not know.'
        reason: {type: string, description: 'The operator''s reason.'}
        requested_at: {type: string, format: date-time, description: 'When the operator asked.'}
        expires_at: {type: string, format: date-time, description: 'When the directive expires.'}
    HeartbeatBatchRequest:
      type: object
      required: [heartbeats]
      properties:
        heartbeats:
          type: array
          maxItems: 10000
          description: The service applies them in this order.
          items: {$ref: '#/components/schemas/HeartbeatRequest'}
    HeartbeatBatchReply:
      type: object
      required: [accepted, rejected]
      properties:
        accepted: {type: integer, minimum: 0, description: 'The number of accepted heartbeats.'}
        rejected:
          type: array
          description: The refused heartbeats, with the reasons.
          items: {$ref: '#/components/schemas/RejectedHeartbeat'}
    RejectedHeartbeat:
      type: object
      required: [index, problem]
      properties:
        index: {type: integer, minimum: 0, description: 'The position in `heartbeats`, from 0.'}
        problem: {$ref: '#/components/schemas/Problem'}
    ShutdownRequest:
      type: object
      required: [instance_id, intent]
      properties:
        instance_id:
          type: string
          minLength: 1
          maxLength: 255
          description: The worker that leaves.
        intent: {$ref: '#/components/schemas/Intent'}
        expected_completion_at:
          type: string
          format: date-time
          nullable: true
          x-go-type: string
          description: |
            The end of the drain, by the worker's clock, with an offset. Do not send it with `drain_timeout_seconds`.
            The drain ends at most `--max-drain` after the notification arrives.
        drain_timeout_seconds:
          type: number
          format: double
          nullable: true
          minimum: 0
          maximum: 86400
          description: |
            How long the drain takes, from arrival. At most `max_drain` (24 h unless configured). If neither this nor
            `expected_completion_at` is given, the drain takes 30 s.
        initiated_at:
          type: string
          format: date-time
          nullable: true
          x-go-type: string
          description: The start of the drain, by the worker's clock. The default is the time of arrival.
        subscriptions:
          type: array
          nullable: true
          maxItems: 1000
          description: The subscriptions that the worker leaves. The default is the list in its last heartbeat.
          items: {type: string, minLength: 1, maxLength: 255}
        in_flight_count:
          type: integer
          format: int64
          nullable: true
          minimum: 0
          description: Units of work still to finish. The default is the count in its last heartbeat.
        metadata:
          type: object
          nullable: true
          additionalProperties: true
          x-go-type: json.RawMessage
          description: Any other data, at most 16 KiB. The service stores and shows it, but masks the passwords and tokens in its strings, and the response warns of each value that it has changed. The token of a page, a fencing token and the key of a partition stay as they are.
        group:
          type: string
          nullable: true
          minLength: 1
          maxLength: 255
          default: default
          description: The worker's group.
        incarnation:
          type: string
          nullable: true
          minLength: 1
          maxLength: 255
          description: |
            The process that leaves. The default is the last heartbeat's incarnation. If that process sent its first
            heartbeat after `initiated_at`, the outcome is `ignored_stale` instead.
        finished:
          type: boolean
          nullable: true
          description: |
            The process has stopped all its work, so the drain ends. Its subscriptions become orphans, unless another
            worker serves them. Claims on them become ready. No earlier notification is needed. The default is false.
        transient:
          type: boolean
          nullable: true
          description: The same as `transient` in a heartbeat.
        next_run_within_seconds:
          type: number
          format: double
          minimum: 0
          maximum: 3456000
          nullable: true
          description: |
            Send it in the last notification of a job's run. The subscriptions are then idle instead of orphaned, until
            this time has passed without another run. With the intent `health_failure`, the run has failed, or was
            interrupted if `metadata` has `"interrupted": true`. The alarm shows `exit_code` and `stderr` from `metadata`.
            The default is 0, which means that the worker is no job.
        began_seconds_ago:
          type: number
          format: double
          minimum: 0
          maximum: 31536000
          nullable: true
          description: >-
            How long before this attempt to send the notification a job's run began. With it, runs keep their order even if
            they report after an outage.
        stopped_seconds_ago:
          type: number
          format: double
          minimum: 0
          maximum: 31536000
          nullable: true
          description: Likewise, how long ago the run ended, or was asked to stop.
    ShutdownReply:
      type: object
      required: [notification, status, outcome, time_remaining_seconds]
      properties:
        notification: {$ref: '#/components/schemas/ShutdownNotification'}
        status: {$ref: '#/components/schemas/PeerStatus'}
        outcome:
          type: string
          description: |
            `accepted` began a drain. `merged` updated a running one. `ignored_stale` is outdated, and was only
            recorded.
          enum: [accepted, merged, ignored_stale]
        time_remaining_seconds:
          type: number
          format: double
          minimum: 0
          nullable: true
          description: Until the deadline, in the service's clock; null when there is no drain.
        never_seen:
          type: boolean
          description: True if the service has no heartbeat from this worker. Its `group` or `instance_id` may be wrong.
        warnings:
          type: array
          description: A warning for each ignored key that looks mistyped, for each value of `metadata` that was masked, and if the worker runs in another group. Absent if there is none.
          items: {type: string}
    NodeTermination:
      type: object
      description: The handler's event, in the form of the template in docs/integrate/aws.md.
      required: [kind, node_name]
      properties:
        kind:
          type: string
          description: The handler's kind of event.
          enum: [SPOT_ITN, SQS_TERMINATE, STATE_CHANGE, SCHEDULED_EVENT, ASG_LIFECYCLE, REBALANCE_RECOMMENDATION]
        node_name:
          type: string
          minLength: 1
          maxLength: 255
          description: The node's name in Kubernetes, which its workers have as their label `node`.
        event_id:
          type: string
          nullable: true
          maxLength: 255
          description: The handler's name of the event; shown in the notifications' metadata.
        ec2_instance_id:
          type: string
          nullable: true
          maxLength: 255
          description: The EC2 instance; shown in the notifications' metadata.
        start_time:
          type: string
          format: date-time
          nullable: true
          x-go-type: string
          description: >-
            The time of the interruption. In the handler's queue mode, it is the time of the notice.
            0001-01-01T00:00:00Z counts as absent.
        group:
          type: string
          nullable: true
          minLength: 1
          maxLength: 255
          description: Only workers of this group; all groups when absent.
    NodeTerminationReply:
      type: object
      required: [drained, total, more]
      properties:
        drained:
          type: array
          description: The workers whose shutdown was announced.
          items: {$ref: '#/components/schemas/DrainedPeer'}
        total:
          type: integer
          minimum: 0
          description: The number of the node's workers that were found, and were not already leaving.
        more: {type: boolean, description: 'The node may have further workers.'}
    DrainedPeer:
      type: object
      required: [group, instance_id, deadline]
      properties:
        group: {type: string}
        instance_id: {type: string}
        deadline: {type: string, format: date-time}
    HeartbeatMessage:
      type: object
      description: The message as eventsource-py defines it, with its defaults filled in.
      required: [group, instance_id, timestamp, received_at, subscriptions, in_flight_count, is_leader, load_factor, progress]
      properties:
        group: {type: string}
        instance_id: {type: string}
        timestamp: {type: string, format: date-time, description: 'The sender''s clock.'}
        received_at: {type: string, format: date-time, description: 'The service''s clock.'}
        subscriptions:
          type: array
          items: {type: string}
        in_flight_count: {type: integer, format: int64, minimum: 0}
        is_leader: {type: boolean}
        load_factor: {type: number, format: double, minimum: 0}
        progress: {type: integer, format: int64, minimum: 0, nullable: true, description: 'Null if the worker sends none.'}
    ShutdownNotification:
      type: object
      description: The message as eventsource-py defines it, with its defaults filled in.
      required: [group, instance_id, intent, initiated_at, expected_completion_at, deadline, received_at, subscriptions, in_flight_count, metadata]
      properties:
        group: {type: string}
        instance_id: {type: string}
        intent: {$ref: '#/components/schemas/Intent'}
        initiated_at: {type: string, format: date-time}
        expected_completion_at: {type: string, format: date-time, description: 'The end of the drain window in the sender''s clock.'}
        deadline:
          type: string
          format: date-time
          description: >-
            The end of the drain window, by the service's clock. It is corrected if the sender's clock was off by more
            than 2 s.
        received_at: {type: string, format: date-time, description: 'When the service received it.'}
        subscriptions:
          type: array
          items: {type: string}
        in_flight_count: {type: integer, format: int64, minimum: 0}
        metadata:
          type: object
          additionalProperties: true
          x-go-type: json.RawMessage
        incarnation: {type: string}
    Peer:
      type: object
      required: [group, instance_id, status, overdue, stuck, progress_at, flapping, flapping_until, incarnation, first_seen, last_seen, last_heartbeat, shutdown, time_remaining_seconds, subscriptions, clock_skew_seconds, labels, directives]
      properties:
        group: {type: string}
        instance_id: {type: string}
        status: {$ref: '#/components/schemas/PeerStatus'}
        overdue: {type: boolean, description: 'The worker is past its drain deadline and still reports work. That is work in flight, `pending` work, or subscriptions without a count.'}
        crash_detection: {$ref: '#/components/schemas/CrashDetection'}
        vanished: {type: boolean, description: 'True if the heartbeats stopped before the drain had finished, and otherwise absent.'}
        end_uncertain: {type: boolean, description: 'The worker is past its drain deadline, and has neither reported its end nor timed out. It may still work.'}
        stuck: {type: boolean, description: 'The worker has work in flight, and its `progress` has not changed for the group''s `stuck_after`.'}
        progress_at:
          type: string
          format: date-time
          nullable: true
          description: When `progress` last changed, or the work began. Null without work in flight, or without `progress`.
        flapping: {type: boolean, description: 'The worker turned stale and recovered three times within ten minutes. The service then holds its orphans for a while.'}
        replacement: {type: boolean, description: 'True if the worker stands in for a lost one, and otherwise absent.'}
        flapping_until: {type: string, format: date-time, nullable: true, description: 'When the flag ends, unless the worker turns stale and recovers again.'}
        incarnation: {type: string, nullable: true}
        first_seen: {type: string, format: date-time, nullable: true, description: 'When its first message arrived.'}
        last_seen: {type: string, format: date-time, nullable: true, description: 'When the service received the last heartbeat. It is null before the first, and for a worker that was lost during a failover.'}
        last_heartbeat:
          description: 'The worker''s newest heartbeat, or null.'
          x-go-type: '*HeartbeatMessage'
          x-go-type-skip-optional-pointer: true
          anyOf: [{$ref: '#/components/schemas/HeartbeatMessage'}, {type: object, nullable: true, enum: [null]}]
        shutdown:
          description: 'The worker''s shutdown notification, or null.'
          x-go-type: '*ShutdownNotification'
          x-go-type-skip-optional-pointer: true
          anyOf: [{$ref: '#/components/schemas/ShutdownNotification'}, {type: object, nullable: true, enum: [null]}]
        time_remaining_seconds:
          type: number
          format: double
          minimum: 0
          nullable: true
          description: The rest of the drain window. It is 0 after the deadline, and null without a drain.
        subscriptions:
          type: array
          description: The list from the shutdown notification if that applies, otherwise from the last heartbeat.
          items: {type: string}
        clock_skew_seconds:
          type: number
          format: double
          nullable: true
          description: The sender's clock minus the service's, as the last heartbeat showed; positive is ahead.
        labels:
          type: object
          additionalProperties: {type: string}
        directives:
          type: array
          description: Operators' requests to this worker.
          items: {$ref: '#/components/schemas/Directive'}
        cordon: {$ref: '#/components/schemas/Cordon'}
        refusals:
          type: array
          description: Why its recent heartbeats, or its shutdown notification, were refused. Absent if none was.
          items: {$ref: '#/components/schemas/RefusedMessage'}
    RefusedMessage:
      type: object
      description: An invalid message of a worker. It is listed until the worker sends a valid one, or for about five minutes after the last.
      required: [group, instance_id, message, reason, at]
      properties:
        group: {type: string, description: 'The group that the message names.'}
        instance_id: {type: string, description: 'The worker that the message names.'}
        message: {type: string, description: '`heartbeat` or `shutdown`. More may be added.'}
        reason: {type: string, description: 'The first wrong field, and what is wrong with it.'}
        at: {type: string, format: date-time, description: 'When such a message last arrived, to within a minute.'}
    PeerList:
      type: object
      required: [items, next_cursor, total]
      properties:
        items:
          type: array
          description: The records of this page.
          items: {$ref: '#/components/schemas/Peer'}
        next_cursor: {type: string, nullable: true, description: 'Pass it as `cursor` for the next page; null on the last.'}
        total: {type: integer, minimum: 0, description: 'How many records the filters match.'}
        unlisted_refusals:
          type: array
          description: Up to 20 refused messages of workers that have no record, because none of their messages was valid. Only the filter `group` applies. Absent if there is none.
          items: {$ref: '#/components/schemas/RefusedMessage'}
    OrphanedSubscriptions:
      type: object
      additionalProperties:
        type: array
        items: {type: string}
    OrphanState:
      type: string
      description: |
        An `open` orphan waits for a successor. A `held` one is not yet announced or claimable, because of mass
        staleness or a flapping worker. A `resolved` one has ended.
      enum: [open, held, resolved]
    OrphanCause:
      type: string
      description: |
        The status of the worker that has left, or `dropped`. A dropped subscription is one that a live worker stopped reporting, or claimed
        and never started.
      enum: [draining, terminated, stale, dropped]
    OrphanResolution:
      type: string
      description: |
        With `recovered`, its worker came back. With `taken_over`, a healthy worker serves it. With `dismissed` or `paused`,
        an operator did that. With `removed`, its worker was forgotten. With `retired`, it is no longer declared or
        offered.
      enum: [recovered, taken_over, dismissed, removed, retired, paused]
    Orphan:
      type: object
      required: [id, group, subscription, instance_id, episode, cause, intent, state, resolution, dismiss_reason, opened_at, resolved_at, deadline, last_seen, covered_by, held_until, claim]
      properties:
        id: {type: string, description: 'The record''s id.'}
        group: {type: string}
        subscription: {type: string}
        instance_id: {type: string, description: 'The worker that left.'}
        episode: {type: integer, format: int64, minimum: 0, description: 'The number of this absence of the worker. All its orphans share it.'}
        cause: {$ref: '#/components/schemas/OrphanCause'}
        intent:
          x-go-type: '*Intent'
          x-go-type-skip-optional-pointer: true
          anyOf: [{$ref: '#/components/schemas/Intent'}, {type: object, nullable: true, enum: [null]}]
        state: {$ref: '#/components/schemas/OrphanState'}
        resolution:
          x-go-type: '*OrphanResolution'
          x-go-type-skip-optional-pointer: true
          anyOf: [{$ref: '#/components/schemas/OrphanResolution'}, {type: object, nullable: true, enum: [null]}]
        dismiss_reason: {type: string, nullable: true, description: 'The reason that the operator gave.'}
        dismissed_by: {type: string, description: 'The name of the operator who dismissed it, if the service has tokens.'}
        opened_at: {type: string, format: date-time, description: 'When its worker left.'}
        resolved_at: {type: string, format: date-time, nullable: true, description: 'When it was resolved.'}
        deadline: {type: string, format: date-time, nullable: true, description: 'The end of the drain window.'}
        last_seen: {type: string, format: date-time, nullable: true, description: 'When the last heartbeat arrived, or null if that is not known.'}
        covered_by:
          type: array
          description: The healthy workers of the group that report the subscription.
          items: {type: string}
        held_until: {type: string, format: date-time, nullable: true, description: 'When a held record is announced, if its worker is still stale.'}
        claim:
          description: 'The claim on the orphan, or null.'
          x-go-type: '*Claim'
          x-go-type-skip-optional-pointer: true
          anyOf: [{$ref: '#/components/schemas/Claim'}, {type: object, nullable: true, enum: [null]}]
    MessageCounts:
      type: object
      description: |
        The messages that a watched worker has finished since its process began. A message counts once, when it succeeds
        or is given up, and a retry counts as neither. If more than half keep failing, the work is failing.
      properties:
        succeeded: {type: integer, format: int64, minimum: 0, maximum: 9007199254740991, description: 'How many have succeeded.'}
        failed: {type: integer, format: int64, minimum: 0, maximum: 9007199254740991, description: 'How many were given up.'}
    Incident:
      type: object
      description: One occasion on which a group needed a person.
      required:
        [id, group, state, summary, cause, error, outcome, stopped_at, opened_at, ended_at, duration_seconds, alarms,
         subscriptions, subscription_count, findings, messages]
      properties:
        id: {type: string, description: 'The id, which the events of its alarms have as `incident`.'}
        group: {type: string, nullable: true, description: 'The group, or null if the incident is about coordsvc itself.'}
        state: {type: string, description: '`open`, `resolved` if all its work ran again at the end, or else `ended`.'}
        summary: {type: string, description: 'What is wrong now. After the end, what was wrong at the worst.'}
        cause: {type: string, nullable: true, description: 'The cause. After the end, the first one.'}
        error: {type: string, nullable: true, description: 'The first error that a worker has reported.'}
        outcome: {type: string, nullable: true, description: 'How it has ended, in words. It is null until then.'}
        stopped_at: {type: string, format: date-time, description: 'When its first stop began. An alarm under which no work stops counts with its own times.'}
        resumed_at: {type: string, format: date-time, description: 'When its last stop ended, because the work ran again or was no longer wanted. Absent while it is open.'}
        opened_at: {type: string, format: date-time, description: 'When its first alarm was raised.'}
        ended_at: {type: string, format: date-time, nullable: true, description: 'When its last alarm ended, or null.'}
        duration_seconds: {type: number, format: double, description: 'The time from `stopped_at` until `resumed_at`, or until now.'}
        alarms:
          type: array
          description: The types of the events that have raised its alarms.
          items: {type: string}
        subscriptions:
          type: array
          description: Its first 20 subscriptions.
          items: {type: string}
        subscription_count: {type: integer, minimum: 0, description: 'How many subscriptions it has had.'}
        rollout: {$ref: '#/components/schemas/IncidentRollout'}
        acknowledgement: {$ref: '#/components/schemas/Acknowledgement'}
        findings:
          type: array
          description: What was wrong each time that it gained alarms, the oldest first. At most ten are kept.
          items: {$ref: '#/components/schemas/IncidentFinding'}
        messages:
          type: array
          description: The calls to chats and pagers, the oldest first.
          items: {$ref: '#/components/schemas/IncidentMessage'}
    IncidentRollout:
      type: object
      description: The rollout that was under way when the incident began, or had ended within the hour before.
      required: [version, began_at]
      properties:
        version: {type: string, nullable: true, description: 'Its new version.'}
        began_at: {type: string, format: date-time, description: 'When it began.'}
    IncidentFinding:
      type: object
      required: [at, type, summary, cause]
      properties:
        at: {type: string, format: date-time, description: 'When the alarms were raised.'}
        type: {type: string, description: 'The type of their event.'}
        summary: {type: string, description: 'What was wrong.'}
        cause: {type: string, nullable: true, description: 'Its cause.'}
    IncidentMessage:
      type: object
      required: [at, kind, result, repeats, format, webhook_id, webhook_name]
      properties:
        at: {type: string, format: date-time, description: 'When the call ended.'}
        kind: {type: string, description: '`alarm`, `update`, `reminder`, `acknowledgement` or `end`.'}
        result: {type: string, description: '`delivered`, `failed`, or `silenced` if a silence has prevented all calls.'}
        repeats: {type: integer, minimum: 0, description: 'How many later calls were the same, and are not listed.'}
        format: {type: string, nullable: true, description: 'The format of the webhook, such as `pagerduty`.'}
        webhook_id: {type: string, nullable: true, description: 'The webhook. A team sees only its own.'}
        webhook_name: {type: string, nullable: true, description: 'Its name, if it has one and the caller may see it.'}
    Acknowledgement:
      type: object
      description: Who is working on an incident.
      required: [at, by, note]
      properties:
        at: {type: string, format: date-time, description: 'When the incident was acknowledged.'}
        by: {type: string, nullable: true, description: 'The name of the token or the person, if the service has tokens.'}
        note: {type: string, nullable: true, description: 'What they have said.'}
    AcknowledgeRequest:
      type: object
      properties:
        note: {type: string, nullable: true, maxLength: 1024, description: 'What you are doing, for the chats and the record.'}
    IncidentList:
      type: object
      required: [items, next_cursor, total]
      properties:
        items:
          type: array
          description: The incidents of this page.
          items: {$ref: '#/components/schemas/Incident'}
        next_cursor: {type: string, nullable: true, description: 'Pass it as `cursor` for the next page; null on the last.'}
        total: {type: integer, minimum: 0, description: 'How many incidents the filters match.'}
    Reliability:
      type: object
      description: How reliable a group was. A group has it only if the request had `reliability_days`.
      required: [since, incidents, median_duration_seconds, measured_incidents, outage_seconds, share_without_outage]
      properties:
        since: {type: string, format: date-time, description: 'When the period begins. That is later than asked for if the group is younger.'}
        incidents: {type: integer, minimum: 0, description: 'How many incidents have opened in the period.'}
        median_duration_seconds: {type: number, format: double, nullable: true, description: 'The median duration of the measured incidents.'}
        measured_incidents: {type: integer, minimum: 0, description: 'How many of the incidents have ended, and are still stored.'}
        outage_seconds: {type: number, format: double, description: 'The stops of all its subscriptions, added up. Short gaps without an alarm are not counted.'}
        share_without_outage:
          type: number
          format: double
          nullable: true
          description: The share of its subscriptions' time without an outage, from 0 to 1. It is null if nothing had to run.
    DismissRequest:
      type: object
      properties:
        reason: {type: string, nullable: true, maxLength: 1024, description: 'The reason, which the service stores with the record.'}
    OrphanList:
      type: object
      required: [items, next_cursor, total]
      properties:
        version: {type: string, description: 'Changes when the page has other records. Only if the request had `version`.'}
        items:
          type: array
          description: The records of this page.
          items: {$ref: '#/components/schemas/Orphan'}
        next_cursor: {type: string, nullable: true, description: 'Pass it as `cursor` for the next page; null on the last.'}
        total: {type: integer, minimum: 0, description: 'How many records the filters match.'}
    ClaimRequest:
      type: object
      required: [subscription, instance_id]
      properties:
        subscription: {type: string, minLength: 1, maxLength: 255, description: 'The subscription to take over.'}
        instance_id: {type: string, minLength: 1, maxLength: 255, description: 'The worker that takes it over.'}
        group:
          type: string
          nullable: true
          minLength: 1
          maxLength: 255
          default: default
          description: The group of the worker and the subscription.
        starting:
          type: boolean
          nullable: true
          description: Send `true` to get a new `fencing_token` for your own claim that is `inherited`.
    ReplacementRequest:
      type: object
      required: [instance_id, subscriptions]
      properties:
        instance_id: {type: string, minLength: 1, maxLength: 255, description: 'A new id for each replacement. Two processes with one id would both get the work.'}
        group: {type: string, nullable: true, minLength: 1, maxLength: 255, default: default, description: 'The group of the lost worker.'}
        subscriptions:
          type: array
          minItems: 1
          maxItems: 1000
          description: The subscriptions that the replacement offers to run.
          items: {type: string, minLength: 1, maxLength: 255}
    ReplacementReply:
      type: object
      required: [outcome, subscriptions, start_within_seconds]
      properties:
        outcome: {type: string, description: '`start`, `wait` or `exit`.'}
        subscriptions:
          type: array
          description: With `start`, the subscriptions to run. Otherwise it is empty.
          items: {type: string}
        detail: {type: string, description: 'With `wait` and `exit`, the reason as a sentence.'}
        start_within_seconds: {type: number, format: double, description: 'The workload''s `start_within`, which is 300 by default.'}
    ClaimState:
      type: string
      description: |
        An `active` claim is held. It is `done` when its holder reports the subscription, or `released` by its holder.
        It is `expired` if its holder left, turned stale or never sent a heartbeat. It is `revoked` if the orphan ended
        in another way.
      enum: [active, done, released, expired, revoked]
    Claim:
      type: object
      required: [id, group, subscription, instance_id, fencing_token, state, ready, not_before, claimed_at, ended_at, orphan_id]
      properties:
        id: {type: string, description: 'The claim''s id.'}
        group: {type: string}
        subscription: {type: string}
        instance_id: {type: string, description: 'The holder.'}
        fencing_token:
          type: integer
          format: int64
          minimum: 1
          description: Larger than every earlier one for this subscription.
        state: {$ref: '#/components/schemas/ClaimState'}
        ready: {type: boolean, description: 'Whether the holder may start now.'}
        inherited:
          type: boolean
          description: |
            Present if the claim is active, and older than the service's last restart or failover. After a restore of
            the store, its token can be below one that is in use. Before you start, repeat the claim with `starting`.
        not_before:
          type: string
          format: date-time
          nullable: true
          description: >-
            An estimate of when the claim will be ready, from the old owner's drain deadline. Null if it is ready, or
            while the old owner is overdue.
        claimed_at: {type: string, format: date-time, description: 'When it was made.'}
        ended_at: {type: string, format: date-time, nullable: true, description: 'When it ended; null while active.'}
        orphan_id: {type: string, nullable: true, description: 'The claimed orphan; null if there is none.'}
    ClaimList:
      type: object
      required: [items, next_cursor, total]
      properties:
        items:
          type: array
          description: The records of this page.
          items: {$ref: '#/components/schemas/Claim'}
        next_cursor: {type: string, nullable: true, description: 'Pass it as `cursor` for the next page; null on the last.'}
        total: {type: integer, minimum: 0, description: 'How many records the filters match.'}
    AssignmentRequest:
      type: object
      required: [target_instance_id, subscriptions]
      properties:
        target_instance_id: {type: string, minLength: 1, maxLength: 255, description: 'The worker that should take the work.'}
        subscriptions:
          type: array
          maxItems: 1000
          description: The subscriptions to take. The service removes duplicates.
          items: {type: string, minLength: 1, maxLength: 255}
        source_instance_id:
          type: string
          nullable: true
          minLength: 1
          maxLength: 255
          description: The sender of the request, or the previous owner.
        assigned_at:
          type: string
          format: date-time
          nullable: true
          x-go-type: string
          description: The sender's clock. The default is the time of arrival.
        priority:
          type: integer
          format: int64
          nullable: true
          default: 0
          description: Larger is more urgent. The service only forwards it.
        group:
          type: string
          nullable: true
          minLength: 1
          maxLength: 255
          default: default
          description: The target's group.
    AssignmentState:
      type: string
      description: |
        A `pending` assignment is not yet `delivered` in a heartbeat's response. The target ends it as `acknowledged`, or
        as `covered` by reporting all its subscriptions. It is `expired` after its time, if it was withdrawn, or if a
        plan made it and the target left. A subscription leaves the assignment when its orphan is dismissed or removed.
      enum: [pending, delivered, acknowledged, expired, covered]
    Assignment:
      type: object
      required: [id, group, target_instance_id, subscriptions, source_instance_id, assigned_at, priority, state, expires_at, delivered_at, acknowledged_at, ended_at]
      properties:
        id: {type: string, description: 'The assignment''s id.'}
        group: {type: string}
        target_instance_id: {type: string}
        subscriptions:
          type: array
          items: {type: string}
        source_instance_id: {type: string, nullable: true}
        assigned_at: {type: string, format: date-time}
        priority: {type: integer, format: int64}
        state: {$ref: '#/components/schemas/AssignmentState'}
        expires_at: {type: string, format: date-time, nullable: true, description: 'When it expires.'}
        delivered_at: {type: string, format: date-time, nullable: true, description: 'When it was first delivered.'}
        acknowledged_at: {type: string, format: date-time, nullable: true, description: 'When the target acknowledged it.'}
        ended_at: {type: string, format: date-time, nullable: true, description: 'When it was acknowledged, covered or expired.'}
        early_end:
          type: string
          description: |
            Why it is `expired` before its time: `withdrawn` by an operator, `unneeded` after a dismissal or a removal, or
            `abandoned` because its target has left. More may be added.
    AssignmentList:
      type: object
      required: [items, next_cursor, total]
      properties:
        items:
          type: array
          description: The records of this page.
          items: {$ref: '#/components/schemas/Assignment'}
        next_cursor: {type: string, nullable: true, description: 'Pass it as `cursor` for the next page; null on the last.'}
        total: {type: integer, minimum: 0, description: 'How many records the filters match.'}
    PlanStrategy:
      type: string
      enum: [least_loaded, rendezvous, sticky]
      description: |
        `least_loaded` chooses the worker with the fewest subscriptions, counting those that the plan gives it.
        `rendezvous` chooses the worker with the highest hash with the subscription, so few move when workers join or leave.
        `sticky` chooses the worker that last claimed the subscription, or else the least loaded.
    PlanRequest:
      type: object
      properties:
        group:
          type: string
          nullable: true
          minLength: 1
          maxLength: 255
          description: '`default` when absent.'
        strategy:
          description: '`least_loaded` when absent.'
          x-go-type: '*PlanStrategy'
          x-go-type-skip-optional-pointer: true
          anyOf: [{$ref: '#/components/schemas/PlanStrategy'}, {type: object, nullable: true, enum: [null]}]
    PlanChoice:
      type: object
      required: [subscription, orphan_id, target_instance_id, reason]
      properties:
        subscription: {type: string}
        orphan_id: {type: string, description: 'The newest open orphan of the subscription.'}
        target_instance_id: {type: string, description: 'The chosen worker.'}
        reason: {type: string, description: 'The reason for the choice, as text for people.'}
    Plan:
      type: object
      required: [id, group, strategy, choices, omitted, created_at, expires_at, applied_at, assignment_ids]
      properties:
        id: {type: string, description: 'The plan''s id.'}
        group: {type: string}
        strategy: {$ref: '#/components/schemas/PlanStrategy'}
        choices:
          type: array
          description: Ordered by subscription. Empty if there is no orphan to assign, or no worker to take one.
          items: {$ref: '#/components/schemas/PlanChoice'}
        omitted: {type: integer, minimum: 0, description: 'Subscriptions beyond what one plan takes. Above 500 it may include some that are assigned already.'}
        created_at: {type: string, format: date-time}
        expires_at: {type: string, format: date-time, description: 'When the plan expires.'}
        applied_at: {type: string, format: date-time, nullable: true, description: 'When it was turned into assignments.'}
        assignment_ids:
          type: array
          description: The assignments that it created.
          items: {type: string}
    PlanList:
      type: object
      required: [items, next_cursor, total]
      properties:
        items:
          type: array
          items: {$ref: '#/components/schemas/Plan'}
        next_cursor: {type: string, nullable: true, description: 'Always null.'}
        total: {type: integer, minimum: 0, description: 'How many plans there are.'}
    SilenceRequest:
      type: object
      required: [reason]
      properties:
        group: {type: string, nullable: true, minLength: 1, maxLength: 255, description: 'The default is every group.'}
        instance_id: {type: string, nullable: true, minLength: 1, maxLength: 255, description: 'A pattern of instance ids. The default is any.'}
        subscription: {type: string, nullable: true, minLength: 1, maxLength: 512, description: 'A pattern of subscriptions. The default is any.'}
        until: {type: string, format: date-time, nullable: true, x-go-type: string, description: 'When it ends, at most 30 days ahead. Either this or `duration_seconds`.'}
        duration_seconds: {type: number, format: double, nullable: true, maximum: 2592000, description: 'How long it lasts, above 0. Either this or `until`.'}
        reason: {type: string, minLength: 1, maxLength: 1024, description: 'The reason, as text for people.'}
    Silence:
      type: object
      required: [id, group, instance_id, subscription, reason, created_at, until, ended_at, active, silenced_deliveries]
      properties:
        id: {type: string, description: 'The silence''s id.'}
        group: {type: string, nullable: true, description: 'Null means every group.'}
        instance_id: {type: string, nullable: true, description: 'A pattern. Null means any.'}
        subscription: {type: string, nullable: true, description: 'A pattern. Null means any.'}
        reason: {type: string}
        created_at: {type: string, format: date-time}
        until: {type: string, format: date-time, description: 'Its planned end.'}
        ended_at: {type: string, format: date-time, nullable: true, description: 'When it was ended early.'}
        active: {type: boolean, description: 'Whether the silence applies now.'}
        silenced_deliveries: {type: integer, minimum: 0, description: 'Deliveries that were not made because of it.'}
    SilenceList:
      type: object
      required: [items, next_cursor, total]
      properties:
        items:
          type: array
          items: {$ref: '#/components/schemas/Silence'}
        next_cursor: {type: string, nullable: true, description: 'Always null.'}
        total: {type: integer, minimum: 0, description: 'How many silences there are.'}
    AcquireRequest:
      type: object
      required: [identity, ttl_seconds]
      properties:
        identity:
          type: string
          minLength: 1
          maxLength: 255
          description: |
            The candidate. Use a new value at each start of a process, such as a UUID. Two processes with one identity
            count as one candidate.
        ttl_seconds:
          type: number
          format: double
          minimum: 1
          maximum: 3600
          description: How long the lease lasts from each acquire and renew.
        starting:
          type: boolean
          nullable: true
          description: |
            Send `true` while the candidate does not lead. It then never wins an epoch from before the service's last
            restart or failover. After a restore of the store, such an epoch can be below one that is in use.
            From a third of a lease after a win, the holder may send `true` only once more in that term. Later such
            attempts lose until the lease has run out, because the holder evidently receives no responses.
        group:
          type: string
          nullable: true
          minLength: 1
          maxLength: 255
          description: The election's group, unless the query names one.
    TermRequest:
      type: object
      required: [identity, epoch]
      properties:
        identity: {type: string, minLength: 1, maxLength: 255, description: 'The identity that acquired the election.'}
        epoch: {type: integer, format: int64, minimum: 0, description: 'The epoch that acquire returned. In a release, 0 means any term of the identity.'}
        group:
          type: string
          nullable: true
          minLength: 1
          maxLength: 255
          description: The election's group, unless the query names one.
    ElectionState:
      type: string
      description: >-
        A `held` election has a leader. A `released` one was given up by its holder. The lease of an `expired` one ran
        out.
      enum: [held, released, expired]
    Election:
      type: object
      required: [group, name, state, current_leader, epoch, ttl_seconds, lease_remaining_seconds, acquired_at, renewed_at, ended_at, version]
      properties:
        group: {type: string, description: 'The group that the election belongs to.'}
        name: {type: string, description: 'The election''s name within its group.'}
        state: {$ref: '#/components/schemas/ElectionState'}
        current_leader: {type: string, nullable: true, description: 'The holder; null if there is none.'}
        epoch: {type: integer, format: int64, minimum: 1, description: 'The number of the newest term; the next is larger.'}
        ttl_seconds: {type: number, format: double, description: 'The length of the lease.'}
        lease_remaining_seconds:
          type: number
          format: double
          minimum: 0
          description: |
            The longest time until another identity can acquire the election. The holder must not use it, and must count
            from when it sent its request.
        acquired_at: {type: string, format: date-time, description: 'When the newest term began.'}
        renewed_at: {type: string, format: date-time, description: 'When its lease was last extended.'}
        ended_at: {type: string, format: date-time, nullable: true, description: 'When it ended; null while it is held.'}
        version: {type: string, description: 'Changes with the holder and at the end of a term; opaque.'}
    ElectionAttempt:
      type: object
      required: [group, name, identity, is_leader, current_leader, epoch, ttl_seconds, lease_remaining_seconds, version]
      properties:
        group: {type: string, description: 'The group that the election belongs to.'}
        name: {type: string, description: 'The election''s name within its group.'}
        identity: {type: string, description: 'The caller''s identity.'}
        is_leader: {type: boolean, description: 'Whether the caller leads now.'}
        current_leader: {type: string, nullable: true, description: 'The identity that leads.'}
        epoch: {type: integer, format: int64, minimum: 1, description: 'The number of the current term. Use it as a fencing token.'}
        ttl_seconds: {type: number, format: double, description: 'The length of the current lease.'}
        lease_remaining_seconds:
          type: number
          format: double
          minimum: 0
          description: |
            The longest time until another identity can acquire the election. The holder must not use it, and must count
            from when it sent its request.
        version: {type: string, description: 'Pass it as `version` to wait for a change.'}
    GroupList:
      type: object
      required: [items, next_cursor, total]
      properties:
        items:
          type: array
          description: The groups of this page.
          items: {$ref: '#/components/schemas/GroupSummary'}
        next_cursor: {type: string, nullable: true, description: 'Pass it as `cursor` for the next page; null on the last.'}
        total: {type: integer, minimum: 0, description: 'How many groups have workers.'}
    ElectionList:
      type: object
      required: [items, next_cursor, total]
      properties:
        items:
          type: array
          description: The elections of this page.
          items: {$ref: '#/components/schemas/Election'}
        next_cursor: {type: string, nullable: true, description: 'Pass it as `cursor` for the next page; null on the last.'}
        total: {type: integer, minimum: 0, description: 'How many elections the filters match.'}
    Leader:
      type: object
      required: [identity, is_leader, epoch, replica]
      properties:
        identity: {type: string, nullable: true, description: 'The leader''s identity; null if there is no leader.'}
        is_leader: {type: boolean, description: 'Whether this replica leads.'}
        epoch: {type: integer, format: int64, minimum: 0, description: 'The fencing token of the term; it only grows. 0 before the first.'}
        replica: {type: string, description: "The identity of the replica that sent this response."}
    HandoffReply:
      type: object
      required: [released]
      properties:
        released: {type: boolean, description: 'false if there was no leader.'}
    PeerCounts:
      type: object
      required: [healthy, stale, draining, terminated, unknown, total, overdue, stuck, flapping]
      properties:
        healthy: {type: integer, minimum: 0, description: 'Workers that send heartbeats.'}
        stale: {type: integer, minimum: 0, description: 'Workers without a heartbeat for longer than the timeout.'}
        draining: {type: integer, minimum: 0, description: 'Workers that announced their shutdown.'}
        terminated: {type: integer, minimum: 0, description: 'Workers past their drain deadline or finished early.'}
        unknown: {type: integer, minimum: 0, description: 'Always 0.'}
        total: {type: integer, minimum: 0, description: 'All of these.'}
        overdue: {type: integer, minimum: 0, description: 'Terminated workers that still report work.'}
        stuck: {type: integer, minimum: 0, description: 'Workers whose work in flight makes no progress.'}
        flapping: {type: integer, minimum: 0, description: 'Workers that repeatedly turned stale and recovered.'}
    GroupSummary:
      type: object
      required: [group, peers, open_orphans, conflicts, heartbeat_timeout_seconds, mass_staleness_until, shared_subscriptions]
      properties:
        group: {type: string, description: 'The group''s name.'}
        peers: {$ref: '#/components/schemas/PeerCounts'}
        rollouts:
          type: array
          description: The newest first. Present only if the request has `with_rollouts`.
          items: {$ref: '#/components/schemas/RolloutRecord'}
        open_orphans: {type: integer, minimum: 0, description: 'Open and held orphans.'}
        conflicts: {type: integer, minimum: 0, description: 'Subscriptions that more than one healthy worker reports.'}
        heartbeat_timeout_seconds: {type: number, format: double, description: 'A worker turns stale after this time without a heartbeat.'}
        mass_staleness_until:
          type: string
          format: date-time
          nullable: true
          description: >-
            The service holds further orphans until then, because at least half of four or more healthy workers turned
            stale together. Otherwise null.
        shared_subscriptions: {type: boolean, description: 'Whether several workers may report one subscription without a conflict.'}
        health: {$ref: '#/components/schemas/GroupHealth'}
        reliability: {$ref: '#/components/schemas/Reliability'}
        subscriptions: {$ref: '#/components/schemas/WorkloadCounts'}
        can_lose: {type: integer, minimum: 0, description: 'How many workers the group can lose, as in a workload''s `capacity`.'}
    Part:
      type: object
      required: [name, kind, ready, reason, since]
      properties:
        name: {type: string, description: '`store`, `bus`, `elector`, and if configured `tokens`, `certificate` and `keys`.'}
        kind: {type: string, description: 'The engine behind it, such as `bbolt`.'}
        ready: {type: boolean}
        reason: {type: string, nullable: true, description: "Why the part is not ready, and how to fix that. It is null while the part is ready."}
        caution: {type: string, description: "A dangerous setting of the store or the bus, and how to fix it."}
        loses_data: {type: boolean, description: 'True for a store whose server loses confirmed changes when it restarts. `caution` has the remedy.'}
        overload: {type: string, description: 'Present for the store while changes wait for over a second. It has the delay and the remedy.'}
        filling: {type: string, description: 'Present while the store uses 70% of its limit or more. It has the size and the remedy.'}
        since: {type: string, format: date-time, nullable: true, description: 'When its state last changed.'}
    Replica:
      type: object
      required: [identity, url, version, started_at, seen_at, leading, self, parts]
      properties:
        identity: {type: string, description: 'Its stable, unique name.'}
        url: {type: string, nullable: true, description: 'The replica''s URL; null if it reports none.'}
        version: {type: string, nullable: true, description: 'Its build.'}
        started_at: {type: string, format: date-time, description: 'When it started, by its own clock.'}
        seen_at: {type: string, format: date-time, description: 'When the answering replica last saw it.'}
        leading: {type: boolean, description: 'Whether it leads, as far as the answering replica knows.'}
        self: {type: boolean, description: 'Whether it is the answering replica.'}
        parts:
          type: array
          description: The parts as that replica sees them.
          items: {$ref: '#/components/schemas/Part'}
    Summary:
      type: object
      required: [now, peers, open_orphans, open_claims, groups, grace_until, leader, parts, replicas, crash_detection_suspended]
      properties:
        now: {type: string, format: date-time, description: 'The service''s clock.'}
        peers: {$ref: '#/components/schemas/PeerCounts'}
        open_orphans: {type: integer, minimum: 0, description: 'Open and held orphans of all groups.'}
        open_claims: {type: integer, minimum: 0, description: 'Active claims of all groups.'}
        groups:
          type: array
          description: Ordered by name.
          items: {$ref: '#/components/schemas/GroupSummary'}
        grace_until:
          type: string
          format: date-time
          nullable: true
          description: |
            After a restart, a change of leader or a pause, no known worker turns stale before this. After an outage of
            the bus, that holds for the workers that publish there. Otherwise null.
        leader: {$ref: '#/components/schemas/Leader'}
        alarms:
          type: array
          description: >-
            The open alarms about coordsvc itself. Absent if there are none. A token that is bound to groups gets only
            `detection.suspended`, and `webhook.broken` for its own webhooks.
          items: {$ref: '#/components/schemas/Alarm'}
        reaches_nobody:
          type: boolean
          description: True while every webhook for people that covers all groups is broken. Otherwise absent.
        failing_webhooks:
          type: integer
          minimum: 0
          description: How many webhooks are failing or were disabled by the service, apart from the broken ones. Absent if none.
        parts:
          type: array
          description: The store, the bus, the elector, and if configured the token file and the certificate.
          items: {$ref: '#/components/schemas/Part'}
        replicas:
          type: array
          description: The registered replicas, ordered by identity. Empty with the embedded store.
          items: {$ref: '#/components/schemas/Replica'}
        crash_detection_suspended:
          type: boolean
          description: The bus is unavailable. Workers that use it do not turn stale until it is back; workers on HTTP do.
    Event:
      type: object
      description: An event has the same form in pages, streams, webhooks and the log.
      x-go-type: json.RawMessage
      required: [id, type, timestamp, data]
      properties:
        id: {type: string, description: 'Unique. A repeated delivery carries the same id.'}
        type: {$ref: '#/components/schemas/EventType'}
        timestamp: {type: string, format: date-time}
        data: {$ref: '#/components/schemas/EventData'}
        traceparent:
          type: string
          description: The W3C Trace Context of the request or message that caused the event. A crash, a failed run or an alarm starts a trace of its own. Absent if no trace is recorded.
    EventType:
      type: string
      description: |
        One of `peer.joined`, `peer.draining`, `peer.terminated`, `peer.stale`, `peer.recovered`, `peer.rejoined`,
        `peer.removed`, `peer.id_conflict`, `peer.stuck`, `peer.stuck_ended`, `peer.flapping`, `peer.flapping_ended`,
        `peer.drain_requested`, `peer.drain_request_ended`, `orphan.detected`, `orphan.escalated`, `orphan.claimed`, `orphan.resolved`, `subscription.conflict`, `subscription.conflict_resolved`,
        `subscription.unserved`, `subscription.served`, `subscription.stalled`, `subscription.stall_ended`,
        `subscription.paused`, `subscription.resumed`, `subscription.orphaned`,
        `subscription.orphaned_ended`, `subscription.overdue`, `subscription.overdue_ended`,
        `subscription.stuck`, `subscription.stuck_ended`, `subscription.understaffed`,
        `subscription.understaffed_ended`, `subscription.rollout_failing`,
        `subscription.rollout_failing_ended`, `subscription.rewound`, `subscription.rewound_ended`,
        `subscription.unsaved`, `subscription.unsaved_ended`, `rollout.judged`, `run.failed`,
        `assignment.created`, `assignment.delivered`, `assignment.acknowledged`, `assignment.expired`,
        `group.mass_staleness`, `group.mass_staleness_ended`, `leader.changed`, `store.rolled_back`, `store.filling`, `store.filling_ended`,
        `bus.unavailable`, `bus.unavailable_ended`, `detection.suspended`, `detection.suspended_ended`, `webhook.broken`,
        `webhook.broken_ended`, `webhook.disabled`, and in a test send
        `webhook.test`. More may be added.
    EventData:
      type: object
      description: >-
        The payload. Keys that do not apply to the type are absent. Every `orphan.*` event has `instance_id`, `cause`,
        `intent`, `subscriptions`, `uncovered`, `covered_by`, `deadline`, `last_seen` and `orphan_ids`. These are null
        or empty if they do not apply. Later versions only add keys.
      required: [epoch]
      properties:
        group: {type: string}
        instance_id: {type: string, nullable: true, description: 'The event''s worker. In `orphan.*`, it is the worker that left, or null.'}
        epoch: {type: integer, format: int64, minimum: 0, description: 'The term of the leader that emitted the event.'}
        status: {$ref: '#/components/schemas/PeerStatus'}
        previous_status: {$ref: '#/components/schemas/PeerStatus'}
        incarnation: {type: string}
        cause:
          x-go-type: '*OrphanCause'
          x-go-type-skip-optional-pointer: true
          anyOf: [{$ref: '#/components/schemas/OrphanCause'}, {type: object, nullable: true, enum: [null]}]
        intent:
          description: Null in `orphan.*` of a worker that announced nothing.
          x-go-type: '*Intent'
          x-go-type-skip-optional-pointer: true
          anyOf: [{$ref: '#/components/schemas/Intent'}, {type: object, nullable: true, enum: [null]}]
        subscriptions:
          type: array
          description: All subscriptions of this event.
          items: {type: string}
        uncovered:
          type: array
          description: The subscriptions that no healthy worker serves.
          items: {type: string}
        covered_by:
          type: object
          description: >-
            Maps a subscription to the healthy workers that report it. It names at most 20, and fewer if there are many
            subscriptions.
          additionalProperties:
            type: array
            items: {type: string}
        deadline: {type: string, format: date-time, nullable: true, description: 'The end of the drain window.'}
        last_seen: {type: string, format: date-time, nullable: true}
        in_flight_count: {type: integer, format: int64, minimum: 0}
        metadata:
          type: object
          additionalProperties: true
        orphan_ids:
          type: array
          description: The orphan records of this event.
          items: {type: string}
        claimant: {type: string, description: 'In `orphan.claimed` and `orphan.resolved`.'}
        resolution: {$ref: '#/components/schemas/OrphanResolution'}
        claim_id: {type: string, description: 'In `orphan.claimed` and `orphan.resolved`.'}
        fencing_token: {type: integer, format: int64, minimum: 1}
        subscription: {type: string, description: 'In `subscription.conflict`, `subscription.stalled` and their ends.'}
        peers:
          type: array
          description: All workers that report the subscription. In `subscription.understaffed`, the workers that were lost last.
          items: {type: string}
        incarnations:
          type: array
          description: In `peer.id_conflict`.
          items: {type: string}
        assignment_id: {type: string, description: 'In `assignment.*`.'}
        source_instance_id: {type: string}
        priority: {type: integer, format: int64}
        stale_count: {type: integer, minimum: 0, description: 'In `group.mass_staleness`.'}
        peer_count: {type: integer, minimum: 0, description: 'Workers of the group, in `group.mass_staleness`.'}
        held_until: {type: string, format: date-time}
        progress: {type: integer, format: int64, minimum: 0, description: 'The worker''s count, in `peer.stuck` and `peer.stuck_ended`.'}
        progress_at: {type: string, format: date-time, description: 'When that count last moved or the work began, in `peer.stuck`.'}
        behind_seconds: {type: number, format: double, description: 'In `subscription.stalled`.'}
        position: {type: integer, format: int64, description: 'In `subscription.stalled`.'}
        version: {type: string, description: 'The worker''s label `version`, in `run.failed` and `rollout.judged`.'}
        end: {type: string, description: 'In `run.failed`: `failed` or `crashed`. More may be added.'}
        detail: {type: string, description: 'The error of the first handler, in `run.failed`. In `subscription.orphaned`, the crashes, a job, the flapping or the refused heartbeats that have caused it.'}
        worker_end: {type: string, description: 'In `run.failed`, if the worker''s process has ended: `crashed` or `stale`. More may be added.'}
        verdict: {type: string, description: 'In `rollout.judged`: `complete`, `failing` or `abandoned`. More may be added.'}
        crash_loop: {type: boolean, description: 'True in a `subscription.orphaned` about workers that keep crashing.'}
        hands_back: {type: boolean, description: 'True if the worker is a replacement, and stops for an ordinary worker.'}
        repeat: {type: integer, minimum: 1, description: 'The number of a repeat of `orphan.detected`, whose orphans nobody has taken. Only webhooks get repeats.'}
        swings: {type: integer, minimum: 0, description: 'The number of recoveries from staleness, in `peer.flapping`.'}
        identity: {type: string, description: 'In `leader.changed`.'}
        previous_identity: {type: string, description: 'The previous leader, in `leader.changed`.'}
        incident: {type: string, description: 'The id of the incident, in an event that raises or ends an alarm.'}
        by: {type: string, description: 'The name of the operator''s or admin''s token whose request emitted the event.'}
        lost_since: {type: string, format: date-time, description: 'Changes after this time are lost, in `store.rolled_back`.'}
        last_kept: {type: integer, format: int64, minimum: 0, description: 'The newest entry that is left, in `store.rolled_back`.'}
        last_lost: {type: integer, format: int64, minimum: 0, description: 'The newest entry known to be lost, in `store.rolled_back`.'}
        webhook_id: {type: string}
        url: {type: string, description: 'With only its scheme and host.'}
        reason: {type: string}
    EventList:
      type: object
      required: [items, next_cursor, total, head]
      properties:
        items:
          type: array
          description: The records of this page.
          items: {$ref: '#/components/schemas/Event'}
        next_cursor: {type: string, nullable: true, description: 'Pass it as `cursor` for the next page; null on the last.'}
        total: {type: integer, minimum: 0, description: 'How many records the filters match.'}
        head: {type: string, description: 'The position of the newest event. Pass it to the stream as `last_event_id`.'}
    AuditRecord:
      type: object
      required: [id, at, by, scope, address, via, user_agent, action, group, changes]
      properties:
        id: {type: string, description: 'The log line has it as `audit_id`.'}
        at: {type: string, format: date-time, description: 'When the change was made.'}
        by: {type: string, nullable: true, description: 'The token''s name. It is null without a token file, and for an edit of a file by hand.'}
        scope: {type: string, nullable: true, description: 'The token''s scope.'}
        address: {type: string, description: 'The caller''s IP address. Behind a proxy, set `--trusted-proxies`.'}
        via: {type: string, description: '`api`, `dashboard`, `store` for a restore or a copy, or `file` for the token file and the key file. With the last two, `by` is an account, and `address` a host or a replica. More values may be added.'}
        user_agent: {type: string, nullable: true, description: 'The first 200 bytes of the caller''s User-Agent.'}
        action: {type: string, description: 'The call''s `x-coordsvc-audit`, such as `peer.drain`; or `store.restore`, `store.copy`, `key.change`, `token.create`, `token.update` or `token.delete`. More may be added.'}
        group: {type: string, nullable: true, description: 'The group of the changed objects; null if they have none.'}
        changes:
          type: array
          description: The objects that the request changed. What follows from that, such as a handover, is in the events.
          items: {$ref: '#/components/schemas/AuditChange'}
    AuditChange:
      type: object
      required: [kind, name, before, after, partial]
      properties:
        kind: {type: string, description: 'Such as `workload`, `subscription`, `peer` or `webhook`. More may be added.'}
        name: {type: string, description: 'The object''s name or id.'}
        label: {type: string, description: 'Says which object it is, if `name` is only an id.'}
        before:
          type: object
          nullable: true
          x-go-type: json.RawMessage
          description: The former values of the fields that changed; null for a new object. A secret is `[redacted]`.
        after:
          type: object
          nullable: true
          x-go-type: json.RawMessage
          description: The new values of those fields; null for a deleted object.
        partial:
          type: boolean
          description: |
            True if something was left out. A list of over 50 items shows only the first 50 that differ. After 32 KiB of
            one record, `before` and `after` are both null.
    AuditList:
      type: object
      required: [items, next_cursor, total]
      properties:
        items:
          type: array
          description: The records of this page.
          items: {$ref: '#/components/schemas/AuditRecord'}
        next_cursor: {type: string, nullable: true, description: 'Pass it as `cursor` for the next page; null on the last.'}
        total: {type: integer, minimum: 0, description: 'How many records the filters match.'}
    WebhookRequest:
      type: object
      required: [url]
      properties:
        url: {type: string, minLength: 1, maxLength: 2048, description: 'http or https. Credentials in it are used and never shown again.'}
        format:
          type: string
          nullable: true
          maxLength: 32
          description: >-
            `slack`, `teams` or `pagerduty` sends a sentence, the cause and a link in place of the event. The URL is then a
            secret, and `event_types` defaults to `subscription.*`. `template` does the same with your own body. `ping` gets
            no events, but a GET each minute while the service can store changes, detect crashes and reach people.
        routing_key: {type: string, nullable: true, maxLength: 32, description: 'With `pagerduty`, the integration key. It is never shown again.'}
        template: {type: string, nullable: true, maxLength: 8192, description: 'A JSON body with placeholders such as `{{text}}` in its strings. It implies the format `template`.'}
        remind_every_seconds:
          type: number
          format: double
          nullable: true
          minimum: 0
          maximum: 604800
          description: For a chat or a template, repeats the message about an open alarm. At least 60, or 0 for no reminders.
        concurrency: {type: integer, nullable: true, minimum: 0, maximum: 64, description: 'How many calls may run at once, for a webhook without a format. 0 means 4.'}
        event_types:
          type: array
          nullable: true
          maxItems: 100
          minItems: 1
          description: Patterns such as `orphan.*` (the default). `*` matches every type.
          items: {type: string, minLength: 1, maxLength: 255}
        groups:
          type: array
          nullable: true
          maxItems: 1000
          description: >-
            Only events of these groups. Events without a group match too, unless the webhook is a team's. The default is
            all groups, or all of your team's, including future ones. A team may also list its token's patterns.
          items: {type: string, minLength: 1, maxLength: 255}
        enabled: {type: boolean, nullable: true, default: true, description: 'false registers it without delivering yet.'}
        secret:
          type: string
          nullable: true
          maxLength: 128
          description: '`whsec_` and 24 to 64 bytes in base64. If it is absent, the service generates one.'
        headers:
          type: object
          nullable: true
          additionalProperties: {type: string, maxLength: 4096}
          description: Sent with every attempt; for the endpoint's own authentication.
        description: {type: string, nullable: true, maxLength: 1024, description: 'A note for people.'}
        source: {type: string, nullable: true, maxLength: 255, description: 'The set of files that it comes from, for `coordsvc apply --prune`.'}
        applied: {type: boolean, nullable: true, description: '`coordsvc apply` sends true, to set `applied_by`.'}
    WebhookChange:
      type: object
      required: [webhook, created, changes]
      properties:
        webhook: {$ref: '#/components/schemas/Webhook'}
        created: {type: boolean, description: 'True if the webhook is new. Unless this is a dry run, it then has its `secret`.'}
        changes:
          type: array
          description: The fields of an existing webhook that have changed.
          items: {$ref: '#/components/schemas/FieldChange'}
    FieldChange:
      type: object
      required: [field]
      properties:
        field: {type: string, description: "The field's key in the request."}
        from: {type: string, description: 'The old value, as text for people. Absent if it is empty, or may hold a secret.'}
        to: {type: string, description: 'The new value, likewise.'}
    WebhookPatch:
      type: object
      description: If you send a URL or header value back as it was shown, the stored value stays.
      properties:
        name: {type: string, nullable: true, maxLength: 63, description: 'Letters, digits, `-`, `_` and `.`. An empty string removes the name.'}
        source: {type: string, nullable: true, maxLength: 255, description: 'The set of files that it comes from, or an empty string for none.'}
        url: {type: string, nullable: true, minLength: 1, maxLength: 2048, description: 'http or https.'}
        format: {type: string, nullable: true, maxLength: 32, description: "The format cannot be changed, so this must be absent or the current one."}
        routing_key: {type: string, nullable: true, maxLength: 32, description: 'With `pagerduty`, a new integration key.'}
        template: {type: string, nullable: true, maxLength: 8192, description: 'With the format `template`, a new body.'}
        remind_every_seconds:
          type: number
          format: double
          nullable: true
          minimum: 0
          maximum: 604800
          description: For a chat or a template, repeats the message about an open alarm. At least 60, or 0 for no reminders.
        concurrency: {type: integer, nullable: true, minimum: 0, maximum: 64, description: 'How many calls may run at once, for a webhook without a format. 0 means 4.'}
        event_types:
          type: array
          nullable: true
          maxItems: 100
          minItems: 1
          description: Replaces all of them.
          items: {type: string, minLength: 1, maxLength: 255}
        groups:
          type: array
          nullable: true
          maxItems: 1000
          description: Replaces all of them; an empty list means all groups, or all of your team's. Only a team can add groups to its webhook.
          items: {type: string, minLength: 1, maxLength: 255}
        headers:
          type: object
          nullable: true
          description: Replaces all of them.
          additionalProperties: {type: string, maxLength: 4096}
        description: {type: string, nullable: true, maxLength: 1024, description: 'A note for people.'}
        enabled: {type: boolean, nullable: true, description: 'true also clears the failure state.'}
    WebhookCounts:
      type: object
      description: Sums up the delivery log. Finished deliveries leave the log by age.
      required: [pending, delivered, dead, failing_since, next_attempt_at]
      properties:
        pending: {type: integer, minimum: 0, description: 'Pending deliveries.'}
        delivered: {type: integer, minimum: 0, description: 'Successful deliveries that the log still holds.'}
        dead: {type: integer, minimum: 0, description: 'Dead deliveries that the log still holds. You can retry them.'}
        dropped: {type: integer, minimum: 0, description: 'Deliveries for which the queue had no room. It is absent a day after the last, or after a change of `concurrency`.'}
        failing_since:
          type: string
          format: date-time
          nullable: true
          description: The first failed attempt with no successful one after it; null when the last one succeeded.
        next_attempt_at: {type: string, format: date-time, nullable: true, description: 'When the earliest pending delivery is due.'}
    Webhook:
      type: object
      required: [id, url, event_types, groups, headers, description, enabled, disabled_reason, disabled_at, created_at, updated_at, old_secret_expires_at, counts]
      properties:
        id: {type: string, description: 'The webhook''s id.'}
        name: {type: string, description: 'You can use it in place of the id. Absent for none.'}
        source: {type: string, description: 'The set of files that it comes from. Absent for none.'}
        applied_by: {type: string, description: '`team` if a token that is limited to some groups has applied it from a file, and `admin` for any other token. Otherwise absent.'}
        prunable: {type: boolean, description: 'True if your `coordsvc apply --prune` removes it once the files of its source lack it. Otherwise absent.'}
        editable: {type: boolean, description: 'True if you may change and remove it. Otherwise absent.'}
        of_team: {type: boolean, description: "True if it belongs to a team. Absent if it belongs to the service's admin."}
        url: {type: string, description: 'The endpoint''s URL. Only its host is shown, unless you may edit the webhook and it has no format. A password is never shown.'}
        format: {type: string, nullable: true, description: '`slack`, `teams`, `pagerduty`, `template` or `ping`. Without one, it receives the events. More may be added.'}
        template: {type: string, description: 'The body of the format `template`. Only an admin sees it.'}
        remind_every_seconds: {type: number, format: double, description: 'The time between reminders, if it has any.'}
        concurrency: {type: integer, description: 'How many calls may run at once, if it has chosen that.'}
        broken_since: {type: string, format: date-time, description: 'Set while it has the alarm `webhook.broken`.'}
        broken_reason: {type: string, description: 'Why it has that alarm, and what to do.'}
        added_by: {type: string, description: 'The name of the token or the person who registered it, if that is known.'}
        paused_until: {type: string, format: date-time, description: 'Set while it is not called, because its receiver has sent `Retry-After`.'}
        pinged_at: {type: string, format: date-time, description: 'With the format `ping`, the time of the last call.'}
        event_types:
          type: array
          description: The event types that it receives, as patterns such as `orphan.*`.
          items: {type: string}
        groups:
          type: array
          description: The groups whose events it receives; empty for all. A team's webhook may also have patterns such as `shop-*`.
          items: {type: string}
        headers:
          type: object
          description: Sent with every attempt. Their values are not shown.
          additionalProperties: {type: string}
        description: {type: string, description: 'A note for people.'}
        enabled: {type: boolean, description: 'Whether deliveries are made.'}
        disabled_reason: {type: string, nullable: true, description: 'Why the service disabled it, or `disabled by request`.'}
        disabled_at: {type: string, format: date-time, nullable: true, description: 'When it was disabled.'}
        created_at: {type: string, format: date-time, description: 'When it was registered.'}
        updated_at: {type: string, format: date-time, description: 'When it was last changed.'}
        old_secret_expires_at:
          type: string
          format: date-time
          nullable: true
          description: Until then each attempt is signed with the old secret too; null with one secret.
        counts: {$ref: '#/components/schemas/WebhookCounts'}
        secret: {type: string, description: 'Only the responses to a registration and a rotation have it, so store it.'}
    WebhookList:
      type: object
      required: [items, next_cursor, total]
      properties:
        items:
          type: array
          description: The records of this page.
          items: {$ref: '#/components/schemas/Webhook'}
        next_cursor: {type: string, nullable: true, description: 'Pass it as `cursor` for the next page; null on the last.'}
        total: {type: integer, minimum: 0, description: 'How many records the filters match.'}
    RotateSecretRequest:
      type: object
      properties:
        secret:
          type: string
          nullable: true
          maxLength: 128
          description: '`whsec_` and 24 to 64 bytes in base64. If it is absent, the service generates one.'
        overlap_seconds:
          type: number
          format: double
          nullable: true
          minimum: 0
          maximum: 604800
          default: 86400
          description: How long the service signs with the old secret too. 0 revokes it at once.
    DeliveryStatus:
      type: string
      description: >-
        A `pending` delivery is due at `next_attempt_at`, and waits while the webhook is disabled. A `delivered` one got
        a 2xx. A `dead` one was given up, and you can retry it.
      enum: [pending, delivered, dead]
    DeliveryAttempt:
      type: object
      required: [at, status, duration_seconds, error, response, retry_after_seconds]
      properties:
        at: {type: string, format: date-time, description: 'When it began.'}
        status: {type: integer, nullable: true, description: 'The HTTP status; null when no response came.'}
        duration_seconds: {type: number, format: double, minimum: 0, description: 'How long it took.'}
        error: {type: string, nullable: true, description: 'Why no response came.'}
        response: {type: string, nullable: true, description: 'The first kilobyte of the response''s body; null unless you may edit the webhook.'}
        retry_after_seconds: {type: number, format: double, minimum: 0, nullable: true, description: 'The wait that the receiver asked for.'}
    Delivery:
      type: object
      required: [id, webhook_id, event_id, event_type, status, cause, test, created_at, next_attempt_at, finished_at, attempt_count, attempts, event]
      properties:
        id: {type: string, description: 'Also the `webhook-id` header, the same on every attempt.'}
        webhook_id: {type: string, description: 'The endpoint.'}
        event_id: {type: string, description: 'The event.'}
        event_type: {type: string, description: 'The event''s type.'}
        status: {$ref: '#/components/schemas/DeliveryStatus'}
        cause:
          type: string
          nullable: true
          enum: [attempts_exhausted, queue_full, gone, null]
          x-go-type: string
          description: |
            Why the delivery is dead: its retry schedule ran out, a later event of its orphan or alarm overtook it, the
            queue was full, or the endpoint returned 410.
        test: {type: boolean, description: 'Whether it is a test send.'}
        created_at: {type: string, format: date-time, description: 'When the event was queued.'}
        next_attempt_at: {type: string, format: date-time, nullable: true, description: 'While pending.'}
        finished_at: {type: string, format: date-time, nullable: true, description: 'Once delivered or dead.'}
        attempt_count: {type: integer, minimum: 0, description: 'All attempts made.'}
        attempts:
          type: array
          description: The newest hundred, oldest first.
          items: {$ref: '#/components/schemas/DeliveryAttempt'}
        sent:
          type: string
          description: |
            The first 8 KiB that the last attempt sent to a webhook with a `format`, without the routing key. Only a
            token that may edit the webhook gets it.
        event:
          description: 'The event that is delivered, or null.'
          x-go-type: '*json.RawMessage'
          x-go-type-skip-optional-pointer: true
          anyOf: [{$ref: '#/components/schemas/Event'}, {type: object, nullable: true, enum: [null]}]
    DeliveryList:
      type: object
      required: [items, next_cursor, total]
      properties:
        items:
          type: array
          description: The records of this page.
          items: {$ref: '#/components/schemas/Delivery'}
        next_cursor: {type: string, nullable: true, description: 'Pass it as `cursor` for the next page; null on the last.'}
        total: {type: integer, minimum: 0, description: 'How many records the filters match.'}
    Liveness:
      type: object
      required: [status]
      properties:
        status: {type: string, enum: [ok]}
    Readiness:
      type: object
      required: [ready, reasons]
      properties:
        ready: {type: boolean}
        reasons:
          type: array
          description: The unavailable parts. A ready replica can have some too.
          items: {type: string}
        parts:
          type: array
          description: With `?verbose` only.
          items: {$ref: '#/components/schemas/Part'}
  examples:
    Workload:
      value:
        group: orders
        subscriptions: ['invoices-{0..15}', stock]
        alert_after_seconds: 60
        start_within_seconds: 300
        return_within_seconds: 0
        place: true
        when_cut_off: continue
        updated_at: '2026-07-27T12:00:00Z'
        counts: {declared: 17, served: 16, missing: 1, unserved: 0, paused: 0}
    Placement:
      value:
        group: orders
        subscription: stock
        condition: served
        phase: serving
        since: '2026-07-27T12:00:00Z'
        owner: worker-1
        fencing_token: 41
        next_owner: null
        served_by: [worker-1]
        missing_since: null
        reason: null
        failure: null
        retry_at: null
        pause: null
        work: {position: 1042, behind_seconds: 3.2, in_flight: 2}
        stalled: false
    Directive:
      summary: A request to drain
      value: {type: drain, reason: node pool is replaced, requested_at: '2026-07-27T12:00:00Z', expires_at: '2026-07-27T12:10:00Z'}
    Claim:
      summary: A claim that must still wait
      value:
        id: clm_01J3T0V6M2
        group: orders
        subscription: order-projection
        instance_id: worker-1
        fencing_token: 42
        state: active
        ready: false
        not_before: '2026-07-27T12:02:00Z'
        claimed_at: '2026-07-27T12:00:01Z'
        ended_at: null
        orphan_id: orp_9f2c
    Assignment:
      summary: A new assignment
      value:
        id: asg_01J3T0ZK4P
        group: orders
        target_instance_id: worker-2
        subscriptions: [order-projection]
        source_instance_id: worker-3
        assigned_at: '2026-07-27T12:00:00Z'
        priority: 7
        state: pending
        expires_at: '2026-07-27T12:05:00Z'
        delivered_at: null
        acknowledged_at: null
        ended_at: null
    Plan:
      summary: One subscription for the least loaded of two workers
      value:
        id: pln_01j3t0zk4p
        group: orders
        strategy: least_loaded
        choices:
          - subscription: order-projection
            orphan_id: orp_9f2c
            target_instance_id: worker-2
            reason: it serves 3 subscriptions, the next, worker-1, serves 4
        omitted: 0
        created_at: '2026-07-27T12:00:00Z'
        expires_at: '2026-07-27T12:15:00Z'
        applied_at: null
        assignment_ids: []
    Silence:
      summary: An hour of maintenance
      value:
        id: sil_01j3t0zk4p
        group: orders
        instance_id: worker-eu-*
        subscription: null
        reason: new kernel
        created_at: '2026-07-27T12:00:00Z'
        until: '2026-07-27T13:00:00Z'
        ended_at: null
        active: true
        silenced_deliveries: 2
    Election:
      value:
        group: orders
        name: nightly-report
        state: held
        current_leader: worker-1/2f6c1d0e
        epoch: 7
        ttl_seconds: 15
        lease_remaining_seconds: 11.27
        acquired_at: '2026-07-27T12:00:00Z'
        renewed_at: '2026-07-27T12:04:55Z'
        ended_at: null
        version: 7-held
    ElectionAttempt:
      value:
        group: orders
        name: nightly-report
        identity: worker-1/2f6c1d0e
        is_leader: true
        current_leader: worker-1/2f6c1d0e
        epoch: 7
        ttl_seconds: 15
        lease_remaining_seconds: 15
        version: 7-held
    OrphanEvent:
      summary: An orphan was detected
      value:
        id: evt_5d1c
        type: orphan.detected
        timestamp: '2026-07-27T12:00:00Z'
        data:
          group: orders
          instance_id: worker-3
          epoch: 7
          cause: draining
          intent: preemption
          subscriptions: [order-projection]
          uncovered: [order-projection]
          covered_by: {}
          deadline: '2026-07-27T12:02:00Z'
          last_seen: '2026-07-27T11:59:58Z'
          orphan_ids: [orp_9f2c]
    Webhook:
      summary: A webhook in use
      value:
        id: whk_01J3T12QFZ
        url: https://automation.example/hooks/coordsvc
        event_types: ['orphan.*']
        groups: [orders]
        headers: {}
        description: Restarts orphaned work
        enabled: true
        disabled_reason: null
        disabled_at: null
        created_at: '2026-07-27T12:00:00Z'
        updated_at: '2026-07-27T12:00:00Z'
        old_secret_expires_at: null
        counts: {pending: 0, delivered: 12, dead: 0, failing_since: null, next_attempt_at: null}
    Delivery:
      summary: Delivered at the first attempt
      value:
        id: evt_5d1c.whk_01J3T12QFZ
        webhook_id: whk_01J3T12QFZ
        event_id: evt_5d1c
        event_type: peer.stale
        status: delivered
        cause: null
        test: false
        created_at: '2026-07-27T12:00:15Z'
        next_attempt_at: null
        finished_at: '2026-07-27T12:00:15.2Z'
        attempt_count: 1
        attempts:
          - at: '2026-07-27T12:00:15.1Z'
            status: 200
            duration_seconds: 0.05
            error: null
            response: ok
            retry_after_seconds: null
        event:
          id: evt_5d1c
          type: peer.stale
          timestamp: '2026-07-27T12:00:15Z'
          data: {group: orders, instance_id: worker-3, epoch: 7}
    PendingDelivery:
      summary: Queued, due now
      value:
        id: evt_77b0.whk_01J3T12QFZ
        webhook_id: whk_01J3T12QFZ
        event_id: evt_77b0
        event_type: webhook.test
        status: pending
        cause: null
        test: true
        created_at: '2026-07-27T12:00:15Z'
        next_attempt_at: '2026-07-27T12:00:15Z'
        finished_at: null
        attempt_count: 0
        attempts: []
        event:
          id: evt_77b0
          type: webhook.test
          timestamp: '2026-07-27T12:00:15Z'
          data: {epoch: 7, webhook_id: whk_01J3T12QFZ}
