apiVersion: v1
kind: Namespace
metadata:
  name: tickets
  labels: {pod-security.kubernetes.io/enforce: restricted}
