{{- $pods := dict "matchLabels" (include "quorate.selector" . | fromYaml) | toJson }}
{{- if .Values.podDisruptionBudget.enabled }}
# The master may be evicted like any other pod, because it switches over first.
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "quorate.metadata" (list . "") }}
spec:
  maxUnavailable: 1
  selector: {{ $pods }}
{{- end }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "quorate.metadata" (list . "") }}
spec:
  podSelector: {{ $pods }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector: {{ $pods }}
        - podSelector: { matchLabels: { quorate/test: {{ .Release.Name | quote }} } }
    {{- with .Values.networkPolicy.clients }}
    - from: {{ toJson . }}
      ports: [{ port: 6379 }, { port: 26379 }]
    {{- end }}
    {{- with .Values.networkPolicy.observers }}
    - from: {{ toJson . }}
      ports: [{ port: 8379 }]
    {{- end }}
{{- end }}
