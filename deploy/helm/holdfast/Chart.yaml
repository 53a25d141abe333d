apiVersion: v2
name: holdfast
description: Ticket sales for high demand, with nodes that replicate by Raft and stateless frontends
version: 0.1.0
appVersion: v0.1.0
kubeVersion: ">=1.30.0-0"
