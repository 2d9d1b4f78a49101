# Who may call coordsvc. `coordsvc token new` adds to it; removing an entry revokes its token, within a second
# and without a restart. The file holds only each token's SHA-256. Keep the file for the service alone (mode 0600).
tokens:
  - id: a4y50qwy # coordsvc token new, run by root on vm
    name: root
    scope: admin
    hash: sha256:aefc2ce2d0ca45511c53fada7e741f1f7c80f5e2daba38c75f7aee574adfb7bb
    created_at: 2027-01-05T13:01:45Z
  - id: x5dzemsh # coordsvc token new, run by root on vm
    name: shop-worker
    scope: worker
    groups: [shop]
    instances: [w-*]
    hash: sha256:6a32738d538a338dea18ade1e85861fccd26e356a50f12825bc61fffbf638df1
    created_at: 2027-01-05T13:01:45Z
  - id: ahw7x3ng # coordsvc token new, run by root on vm
    name: limited
    scope: viewer
    hash: sha256:5365a53937844a28898d6646604ab01a6c0618ed8be01abdf4f76ac0f00a45b2
    created_at: 2027-01-05T13:01:45Z
    expires_at: 2035-01-31T00:00:00Z
    rate_limit: 5
service_accounts:
  - {namespace: orders, name: invoices, scope: worker, groups: [orders], bind_to_pod: true}
