# The routes for traefik.yaml.
http:
  routers:
    holdfast:
      rule: Host(`tickets.example.org`)
      entryPoints: [websecure]
      tls: {}
      middlewares: [next-frontend]
      service: frontends
  middlewares:
    next-frontend: # if one refuses the connection
      retry: {attempts: 3}
  services:
    frontends:
      loadBalancer:
        servers: [{url: "http://10.0.0.11:8080"}, {url: "http://10.0.0.12:8080"}]
        healthCheck: {path: "/readyz?exclude=sales", interval: 1s}
tls:
  stores:
    default:
      defaultCertificate: {certFile: /etc/holdfast/tls/site.crt, keyFile: /etc/holdfast/tls/site.key}
