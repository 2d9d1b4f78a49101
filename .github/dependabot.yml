# Monthly, with one pull request for each ecosystem. scripts/install.d/tools.sh and internal/tools/consul are pinned by hand.
version: 2
updates:
  - package-ecosystem: gomod
    directories: [/, /internal/tools, /internal/tools/compat, /internal/tools/compose, /internal/tools/dist, /internal/tools/etcd, /internal/tools/kubernetes]
    schedule: {interval: monthly}
    groups: {all: {patterns: ["*"]}}
  - package-ecosystem: pip
    directories: [/clients/python, /internal/tools/site]
    schedule: {interval: monthly}
    groups: {all: {patterns: ["*"]}}
  - package-ecosystem: npm
    directories: [/clients/typescript]
    schedule: {interval: monthly}
    groups: {all: {patterns: ["*"]}}
  - package-ecosystem: maven
    directories: [/clients/java]
    schedule: {interval: monthly}
    groups: {all: {patterns: ["*"]}}
  - package-ecosystem: docker
    directories: [/, /deploy/examples/compose]
    schedule: {interval: monthly}
    groups: {all: {patterns: ["*"]}}
  - package-ecosystem: docker-compose
    directories: [/, /deploy/compose]
    schedule: {interval: monthly}
    groups: {all: {patterns: ["*"]}}
  - package-ecosystem: github-actions
    directories: [/, /.github/actions/toolchains]
    schedule: {interval: monthly}
    groups: {all: {patterns: ["*"]}}
