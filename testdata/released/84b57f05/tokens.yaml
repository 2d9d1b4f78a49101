# Who may call coordsvc. `coordsvc token new` adds to it; removing an entry revokes its token, within a second
# and without a restart. The file holds only each token's SHA-256. Keep the file for the service alone (mode 0600).
rights_add_up: true # a caller has the rights of each identity that it matches
tokens:
  - id: tr3twayy # coordsvc token new, run by root on vm
    name: root
    scope: admin
    hash: sha256:0e964303604f31d063c0e89fd7c869d4e8fe02addbb5dea2856ab126ea8ced95
    created_at: 2027-01-08T21:16:26Z
  - id: j36nnt9n # coordsvc token new, run by root on vm
    name: shop-worker
    scope: worker
    groups: [shop]
    instances: [w-*]
    hash: sha256:09b8df87f20f8720e51e8a2ca6f14c58aedb575517e060efb6f57fc4ae3df9fe
    created_at: 2027-01-08T21:16:26Z
  - id: tcbpangs # coordsvc token new, run by root on vm
    name: limited
    scope: viewer
    hash: sha256:1a60c019f9e2b75a196bc0413702b1e7241eedca73c8ea72d4511b4b2882a419
    created_at: 2027-01-08T21:16:26Z
    expires_at: 2035-01-31T00:00:00Z
    rate_limit: 5
  - id: qwdechcw # coordsvc token new, run by root on vm
    name: signup
    scope: members
    group_patterns: [feed*]
    hash: sha256:9d3d12569c9d0f21711e049a0481d5fde673f8b1e33d6327ebbfaf5b9a78c08e
    created_at: 2027-01-08T21:16:26Z
service_accounts:
  - {namespace: orders, name: invoices, scope: worker, groups: [orders], bind_to_pod: true}
identities:
  - {claims: {groups: platform}, scope: admin}
  - {claims: {groups: shop-team}, scope: operator, groups: [shop]}
