{{- $name := include "quorate.name" . -}}
apiVersion: v1
kind: ServiceAccount
{{ include "quorate.metadata" (list . "") }}
automountServiceAccountToken: false
{{- if .Values.rbac.create }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "quorate.metadata" (list . "") }}
rules:
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    resourceNames: [{{ $name }}-master]
    verbs: [get, create, patch]
  {{- if .Capabilities.APIVersions.Has "security.openshift.io/v1" }}
  # OpenShift requires this for an endpoint in the pod network.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices/restricted]
    verbs: [create]
  {{- end }}
  # The owner of that EndpointSlice.
  - apiGroups: ['']
    resources: [services]
    resourceNames: [{{ $name }}-master]
    verbs: [get]
  # The number of members.
  - apiGroups: [apps]
    resources: [statefulsets/scale]
    resourceNames: [{{ $name | quote }}]
    verbs: [get]
  # Their addresses.
  - apiGroups: ['']
    resources: [pods]
    resourceNames: {{ include "quorate.pods" . }}
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "quorate.metadata" (list . "") }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name | quote }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name | quote }}, namespace: {{ .Release.Namespace | quote }} }
{{- end }}
