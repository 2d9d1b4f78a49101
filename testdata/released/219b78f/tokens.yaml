# Who may call coordsvc. `coordsvc token new` adds to it; removing an entry revokes its token, within a second
# and without a restart. The file holds only each token's SHA-256. Keep the file for the service alone (mode 0600).
rights_add_up: true # a caller has the rights of each identity that it matches
tokens:
  - id: hh3ppqjr # coordsvc token new, run by root on vm
    name: root
    scope: admin
    hash: sha256:ba98a5ffbf83a3668fda1637589d5ae4872943c6d3e451c974d738fba393e981
    created_at: 2027-01-05T13:01:45Z
  - id: 7g6wf9vm # coordsvc token new, run by root on vm
    name: shop-worker
    scope: worker
    groups: [shop]
    instances: [w-*]
    hash: sha256:dbee2bc5c5d4f0d6d6909aec49e86541475d75c999d14d87c93840f3ebf67792
    created_at: 2027-01-05T13:01:45Z
  - id: h2gzmsv9 # coordsvc token new, run by root on vm
    name: limited
    scope: viewer
    hash: sha256:b42a9063e4559363570858d19a989535182f7aa4113eab39a95d22d5b5e234b7
    created_at: 2027-01-05T13:01:45Z
    expires_at: 2035-01-31T00:00:00Z
    rate_limit: 5
  - id: fgtzyvq1 # coordsvc token new, run by root on vm
    name: signup
    scope: members
    group_patterns: [feed*]
    hash: sha256:1a8f590d23745d99d3a568b4646a96de685fd0a5ef4b88fdd6b095993abd910e
    created_at: 2027-01-05T13:01:45Z
service_accounts:
  - {namespace: orders, name: invoices, scope: worker, groups: [orders], bind_to_pod: true}
identities:
  - {claims: {groups: platform}, scope: admin}
  - {claims: {groups: shop-team}, scope: operator, groups: [shop]}
