# For ingress-nginx. Other controllers need their own annotations: see docs/operating/proxies.md.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: holdfast-frontend
  annotations:
    nginx.ingress.kubernetes.io/proxy-body-size: 32m
    nginx.ingress.kubernetes.io/proxy-request-buffering: "off"
    nginx.ingress.kubernetes.io/proxy-buffer-size: 16k
spec:
  ingressClassName: nginx
  tls:
    - {hosts: [shop.example.org], secretName: holdfast-public-tls}
  rules:
    - host: shop.example.org
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: {name: holdfast-frontend, port: {name: http}}
