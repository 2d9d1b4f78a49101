# Who may call coordsvc. `coordsvc token new` adds to it; removing an entry revokes its token, within a second
# and without a restart. The file holds only each token's SHA-256. Keep the file for the service alone (mode 0600).
rights_add_up: true # a caller has the rights of each identity that it matches
tokens:
  - id: c0876py3 # coordsvc token new, run by root on vm
    name: root
    scope: admin
    hash: sha256:3aeb21be931830ea72ea82944c10a6b941093b7ed60d1737bf9b02c4477439df
    created_at: 2027-01-10T08:01:10Z
  - id: pzx17f4w # coordsvc token new, run by root on vm
    name: shop-worker
    scope: worker
    groups: [shop]
    instances: [w-*]
    hash: sha256:274b60e93b0f4b64dda2e79d3b67f0bf83489987f2ef4247b0bf14b69516ced2
    created_at: 2027-01-10T08:01:11Z
  - id: z2scqyhx # coordsvc token new, run by root on vm
    name: limited
    scope: viewer
    hash: sha256:e3be8983efa73dd3b7bbfce0bc46e891bda89f2344f5342cf57d362e5260d2e4
    created_at: 2027-01-10T08:01:11Z
    expires_at: 2035-01-31T00:00:00Z
    rate_limit: 5
  - id: ynxxtjc0 # coordsvc token new, run by root on vm
    name: signup
    scope: members
    group_patterns: [feed*]
    hash: sha256:b8cbcb1f5f26ccb6b449d62e5b2d6bc93f61e4882ffd6fe7f75966936699d2b7
    created_at: 2027-01-10T08:01:11Z
service_accounts:
  - {namespace: orders, name: invoices, scope: worker, groups: [orders], bind_to_pod: true}
identities:
  - {claims: {groups: platform}, scope: admin}
  - {claims: {groups: shop-team}, scope: operator, groups: [shop]}
