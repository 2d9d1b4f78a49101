# Each Prometheus scrapes the targets that its agent gets. Run this on any number of machines:
#
#   coordsvc agent --group scrapers --all 'target-{..}' --list targets.json --list-format configs --reload HUP -- \
#     prometheus --config.file=prometheus.yml
#
# A member's config is one entry of the file:
#
#   coordsvc workload add scrapers target-db1 --config '{"targets": ["db1:9100"], "labels": {"team": "data"}}'
scrape_configs:
  - job_name: targets
    scrape_interval: 15s
    file_sd_configs:
      - files: [targets.json]
