# Scrapes brokers that run in Kubernetes, with the JMX exporter on port 9404 of the container kafka.
# The container must declare that port. Replace the namespace with your own.
global:
  scrape_interval: 30s
  evaluation_interval: 30s
rule_files:
  - tollgate.rules.yml
scrape_configs:
  - job_name: kafka
    kubernetes_sd_configs:
      - role: pod
        namespaces: { names: [kafka] }
    relabel_configs:
      - source_labels: [__meta_kubernetes_pod_container_name, __meta_kubernetes_pod_container_port_number]
        regex: kafka;9404
        action: keep
      - source_labels: [__meta_kubernetes_namespace]
        target_label: namespace
      - source_labels: [__meta_kubernetes_pod_name]
        target_label: pod
      # By default, instance is the pod's address. A pod that is replaced gets another, so its alerts
      # would end. With the Prometheus Operator, add this to the relabelings of your PodMonitor:
      #   - { sourceLabels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_name], separator: /, targetLabel: instance }
      - source_labels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_name]
        separator: /
        target_label: instance
