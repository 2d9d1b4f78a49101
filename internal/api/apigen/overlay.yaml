# A handler returns an error, and one function of package api answers for all of them. The generator would write an
# unused type for each status of each call, which doubles the package. Only /readyz builds its own 503.
overlay: 1.0.0
x-speakeasy-jsonpath: rfc9535
info: {title: The contract without its error responses, version: "1"}
actions:
  - target: $.paths.*.*.responses['400','401','403','404','409','413','415','422','429','500']
    remove: true
  - target: $.paths.*[?(@.operationId != 'getReadyz')].responses['503']
    remove: true
