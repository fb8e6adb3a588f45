{{- $selector := include "quorate.selector" . | nindent 4 -}}
# The names of the pods. They must find each other before they can become ready.
apiVersion: v1
kind: Service
{{ include "quorate.metadata" (list . "-headless") }}
    app.kubernetes.io/component: headless
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- $selector }}
  ports:
    - { name: redis, port: 6379 }
    - { name: sentinel, port: 26379 }
    - { name: http, port: 8379 }
---
# Without a selector: the monitor that holds the lease writes its EndpointSlice.
apiVersion: v1
kind: Service
{{ include "quorate.metadata" (list . "-master") }}
spec:
  ports:
    - { name: redis, port: 6379 }
---
# The master, and the replicas that are in sync with it.
apiVersion: v1
kind: Service
{{ include "quorate.metadata" (list . "-read") }}
spec:
  selector: {{- $selector }}
  ports:
    - { name: redis, port: 6379 }
---
apiVersion: v1
kind: Service
{{ include "quorate.metadata" (list . "-sentinel") }}
spec:
  selector: {{- $selector }}
  ports:
    - { name: sentinel, port: 26379 }
    - { name: http, port: 8379 }
