# Who may call coordsvc. `coordsvc token new` adds to it; removing an entry revokes its token, within a second
# and without a restart. The file holds only each token's SHA-256. Keep the file for the service alone (mode 0600).
rights_add_up: true # a caller has the rights of each identity that it matches
tokens:
  - id: psfr2nhj # coordsvc token new, run by root on vm
    name: root
    scope: admin
    hash: sha256:ae905a3ddbb507a85f368dd5622bccb431e676778557d342c891dc429e3b938e
    created_at: 2027-01-05T13:01:45Z
  - id: 6hg5fm97 # coordsvc token new, run by root on vm
    name: shop-worker
    scope: worker
    groups: [shop]
    instances: [w-*]
    hash: sha256:13c9a9bb054e6273f1ceb8a073f377b71ed799017cc43ab7f0f3434dd19d81a6
    created_at: 2027-01-05T13:01:45Z
  - id: p3ftp7mr # coordsvc token new, run by root on vm
    name: limited
    scope: viewer
    hash: sha256:123d09cddfb4abc6ed7dde7a216d79b90b0337640e20deb40bef62e80db62765
    created_at: 2027-01-05T13:01:45Z
    expires_at: 2035-01-31T00:00:00Z
    rate_limit: 5
  - id: r5w6wa8r # coordsvc token new, run by root on vm
    name: signup
    scope: members
    group_patterns: [feed*]
    hash: sha256:f1b681dadd6a5ef181b2541fd22391ffc344e31007aa8888760b2ccfcc14314d
    created_at: 2027-01-05T13:01:45Z
service_accounts:
  - {namespace: orders, name: invoices, scope: worker, groups: [orders], bind_to_pod: true}
identities:
  - {claims: {groups: platform}, scope: admin}
  - {claims: {groups: shop-team}, scope: operator, groups: [shop]}
