# Who may call coordsvc. `coordsvc token new` adds to it; removing an entry revokes its token, within a second
# and without a restart. The file holds only each token's SHA-256. Keep the file for the service alone (mode 0600).
tokens:
  - id: cmbmpaqc
    name: root
    scope: admin
    hash: sha256:6725e23a3f8d6b78fdff52bb3cfc932124b25fec441d39783ba00d0eee47792b
    created_at: 2027-01-05T13:01:45Z
  - id: n48hysk5
    name: shop-worker
    scope: worker
    groups: [shop]
    instances: [w-*]
    hash: sha256:74a191c660a2cf32d6563065e8142f0350135a629eeaa8b103e38ea93d0d748a
    created_at: 2027-01-05T13:01:45Z
