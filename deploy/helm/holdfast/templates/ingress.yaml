{{- $ingress := .Values.frontend.ingress -}}
{{- if $ingress.className -}}
{{- $host := (urlParse .Values.frontend.publicURL).hostname -}}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ .Release.Name }}-frontend
  labels: {{ include "holdfast.labels" (list . "frontend") }}
  annotations: {{ toJson $ingress.annotations }}
spec:
  ingressClassName: {{ quote $ingress.className }}
  tls:
    - {hosts: [{{ quote $host }}], secretName: {{ .Release.Name }}-public-tls}
  rules:
    - host: {{ quote $host }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: {name: {{ .Release.Name }}-frontend, port: {name: http}}
{{- end }}
