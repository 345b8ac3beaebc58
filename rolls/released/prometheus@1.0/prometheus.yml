global:
  scrape_interval: 15s
  evaluation_interval: 15s

# Add rules and jobs of your own here, then: sudo systemctl reload prometheus
rule_files: [/etc/prometheus/rules.d/*.yml]

scrape_configs:
  - job_name: prometheus
    static_configs: [{targets: ["localhost:9090"]}]
  - job_name: node
    file_sd_configs: [{files: [/etc/prometheus/nodes.json]}]
    relabel_configs:
      - {source_labels: [__address__], regex: "(.*):.*", target_label: instance}
