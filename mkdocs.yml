# `make docs` builds the manual as a site. A broken link or anchor, or a page that is not listed here, fails it.
site_name: coordsvc
site_dir: bin/site
strict: true
use_directory_urls: false
hooks: [internal/tools/site/hooks.py]
extra_css: [internal/tools/site/site.css]
extra_javascript: [internal/tools/site/site.js]
validation: {omitted_files: warn, absolute_links: warn, unrecognized_links: warn, anchors: warn}

theme:
  name: material
  font: false # the site loads nothing from elsewhere
  favicon: web/static/icon.svg
  features: [navigation.tabs, navigation.sections, navigation.footer, toc.integrate,
    content.tabs.link, content.code.copy, search.highlight]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default, primary: deep purple}
    - {media: "(prefers-color-scheme: dark)", scheme: slate, primary: deep purple}

markdown_extensions:
  - pymdownx.superfences
  - pymdownx.tabbed: {alternate_style: true}
  - toc: {permalink: true}

nav:
  - Start:
      - README.md
      - docs/concepts.md
      - docs/watch.md
      - docs/replacements.md
      - docs/deploys.md
      - docs/run/alarms.md
      - docs/tutorial.md
  - Write a worker:
      - Go: docs/workers/go.md
      - Python: clients/python/README.md
      - TypeScript: clients/typescript/README.md
      - Java: clients/java/README.md
      - Any program: docs/workers/agent.md
      - docs/workers/steps.md
      - docs/workers/fencing.md
      - docs/workers/tenants.md
      - docs/workers/routing.md
      - docs/workers/elections.md
  - Run it:
      - docs/run/install.md
      - docs/run/systemd.md
      - docs/run/compose.md
      - docs/run/kubernetes.md
      - docs/run/production.md
      - docs/run/access.md
      - docs/run/teams.md
      - docs/run/sign-on.md
      - docs/run/replicas.md
      - docs/run/consul-and-rabbitmq.md
      - docs/run/rollouts.md
      - docs/run/backup.md
      - docs/work-does-not-run.md
      - docs/run/dashboard.md
  - Look up:
      - docs/reference.md
      - docs/commands.md
      - docs/configuration.md
      - docs/api.md
      - docs/events.md
      - docs/errors.md
      - docs/metrics.md
      - docs/runbooks.md
      - docs/limits.md
      - In detail:
          - docs/details/placement.md
          - docs/details/rollouts.md
          - docs/details/packages.md
          - Steps: docs/details/steps.md
          - docs/details/checkpoints.md
          - docs/details/agent.md
          - docs/details/stores.md
          - docs/details/upgrades.md
          - docs/details/chart.md
          - docs/details/proxies.md
          - docs/details/access.md
          - docs/details/encryption.md
          - docs/details/capacity.md
          - docs/details/monitoring.md
          - docs/details/receivers.md
  - Integrate:
      - docs/integrate/frameworks.md
      - docs/integrate/eventsource.md
      - docs/integrate/buses.md
      - docs/integrate/webhooks.md
      - docs/integrate/clients.md
      - docs/integrate/protocol.md
      - docs/integrate/elections.md
      - docs/integrate/claims.md
      - docs/integrate/aws.md
  - Project:
      - CHANGELOG.md
      - docs/compatibility.md
      - docs/performance.md
      - docs/invariants.md
      - docs/threats.md
      - SECURITY.md
      - CONTRIBUTING.md
      - docs/architecture.md
      - docs/decisions.md
      - docs/testing.md
