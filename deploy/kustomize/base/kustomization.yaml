# holdfast.yaml is the Helm chart with its default values. To write it again: go test -C deploy -run Kustomize -rewrite
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [holdfast.yaml]
