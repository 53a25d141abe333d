# The targets are those of compose.yaml. The certificate comes from "holdfast ca issue monitor prometheus".
global: {scrape_interval: 5s, evaluation_interval: 5s}
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: holdfast
    scheme: https
    tls_config:
      ca_file: /identity/ca.crt
      cert_file: /identity/tls.crt
      key_file: /identity/tls.key
      server_name: holdfast
    static_configs:
      - targets: ["n1:7500", "n2:7500", "n3:7500", "f1:7500", "f2:7500"]
