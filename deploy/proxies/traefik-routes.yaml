# The routes for traefik.yaml.
http:
  routers:
    holdfast:
      rule: Host(`tickets.example.org`)
      entryPoints: [websecure]
      tls: {}
      middlewares: [next-frontend]
      service: frontends
    holdfast-grpc:
      rule: Host(`tickets.example.org`) && PathPrefix(`/holdfast.v1.`)
      entryPoints: [websecure]
      tls: {}
      service: grpc
  middlewares:
    next-frontend: # if one refuses the connection
      retry: {attempts: 3}
  services:
    frontends:
      loadBalancer:
        servers: [{url: "http://10.0.0.11:8080"}, {url: "http://10.0.0.12:8080"}]
        healthCheck: {path: /readyz, interval: 1s}
    grpc: # for the commands of staff after "holdfast login"; list only settlement frontends
      loadBalancer:
        servers: [{url: "h2c://10.0.0.11:8080"}, {url: "h2c://10.0.0.12:8080"}]
        healthCheck: {path: /readyz, scheme: http, interval: 1s}
tls:
  stores:
    default:
      defaultCertificate: {certFile: /etc/holdfast/tls/site.crt, keyFile: /etc/holdfast/tls/site.key}
