# Who may call coordsvc. `coordsvc token new` adds to it; taking an entry out revokes its token, within a second
# and without a restart. No token stands here, only its SHA-256. Keep the file for the service alone (mode 0600).
tokens:
  - id: rdhk3nhh
    name: root
    scope: admin
    hash: sha256:2fb15a63f4d8038fc5d8da6e39f075e48c2d186bac1f6f880fdb24c03e94b57e
    created_at: 2027-01-05T13:01:45Z
  - id: t1rx7m17
    name: shop-worker
    scope: worker
    groups: [shop]
    instances: [w-*]
    hash: sha256:e3db3954e772fd425ca43d742d165aaebd2865c738d849b18800db320347ae9c
    created_at: 2027-01-05T13:01:45Z
