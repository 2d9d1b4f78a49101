# Who may call coordsvc. `coordsvc token new` adds to it; removing an entry revokes its token, within a second
# and without a restart. The file holds only each token's SHA-256. Keep the file for the service alone (mode 0600).
tokens:
  - id: 1abyxzbt # coordsvc token new, run by root on vm
    name: root
    scope: admin
    hash: sha256:6e58488c74a446743b8fa888e7d8c3e725092fd6341f7956e54135b408428953
    created_at: 2027-01-05T13:01:45Z
  - id: gwq5e3n9 # coordsvc token new, run by root on vm
    name: shop-worker
    scope: worker
    groups: [shop]
    instances: [w-*]
    hash: sha256:a8423e721b92ad26f79452bedf547ef2727d9b2aa36a964d93d68ebbbcd45b3d
    created_at: 2027-01-05T13:01:45Z
  - id: mxq1brjv # coordsvc token new, run by root on vm
    name: limited
    scope: viewer
    hash: sha256:dad0398a44db7e6977bb4a23d5f1e0b89be8b0909b22e4ad4483545368d1927f
    created_at: 2027-01-05T13:01:45Z
    expires_at: 2035-01-31T00:00:00Z
    rate_limit: 5
  - id: d2pv6y5e # coordsvc token new, run by root on vm
    name: signup
    scope: members
    group_patterns: [feed*]
    hash: sha256:eca80456539a398befca95bc95cdbcb682b41ac31e0edfea10f767a398a932b4
    created_at: 2027-01-05T13:01:45Z
service_accounts:
  - {namespace: orders, name: invoices, scope: worker, groups: [orders], bind_to_pod: true}
identities:
  - {claims: {groups: platform}, scope: admin}
  - {claims: {groups: shop-team}, scope: operator, groups: [shop]}
