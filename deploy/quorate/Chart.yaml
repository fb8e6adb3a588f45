apiVersion: v2
name: quorate
description: Highly available Redis or Valkey, with a Sentinel port and a Service for the master
type: application
version: 0.1.0
appVersion: 0.1.0
# Sidecar containers are enabled by default from this version on.
kubeVersion: '>=1.29.0-0'
keywords: [redis, valkey, sentinel, high-availability]
