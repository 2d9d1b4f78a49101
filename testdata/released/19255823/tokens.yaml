# Who may call coordsvc. `coordsvc token new` adds to it; removing an entry revokes its token, within a second
# and without a restart. The file holds only each token's SHA-256. Keep the file for the service alone (mode 0600).
rights_add_up: true # a caller has the rights of each identity that it matches
tokens:
  - id: kn356np3 # coordsvc token new, run by root on vm
    name: root
    scope: admin
    hash: sha256:6da493710dae4ea77feb5a1e6537dddeff5fc9e197dbea021f2418b9ebb6f84c
    created_at: 2027-01-05T13:03:49Z
  - id: mz622tmm # coordsvc token new, run by root on vm
    name: shop-worker
    scope: worker
    groups: [shop]
    instances: [w-*]
    hash: sha256:2c5b6d852a4f5f59058a9ab1f02c6469a1452c5b2bb9aab89ed33e4ecff039bb
    created_at: 2027-01-05T13:03:49Z
  - id: c8175g1k # coordsvc token new, run by root on vm
    name: limited
    scope: viewer
    hash: sha256:fc7c282277056edd38f3075ebb45dc020e248ec2776c525ec529a42c7565b431
    created_at: 2027-01-05T13:03:49Z
    expires_at: 2035-01-31T00:00:00Z
    rate_limit: 5
  - id: mw6kma5c # coordsvc token new, run by root on vm
    name: signup
    scope: members
    group_patterns: [feed*]
    hash: sha256:0bd475b49f946f6e6d7aafc387aa120d02056416c249d2917dbf8531e3c68e5a
    created_at: 2027-01-05T13:03:49Z
service_accounts:
  - {namespace: orders, name: invoices, scope: worker, groups: [orders], bind_to_pod: true}
identities:
  - {claims: {groups: platform}, scope: admin}
  - {claims: {groups: shop-team}, scope: operator, groups: [shop]}
