name: Bug report
description: Quorate does something other than what its documentation says.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: Do not report a vulnerability here. SECURITY.md describes how to report one.
  - type: textarea
    id: problem
    attributes:
      label: What happened
      description: Describe what you did, what you expected, and what happened instead. Give the time, and say whether writes were lost.
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Version
      description: Paste the output of `ts --version`. If the hosts have different versions, list them all.
    validations:
      required: true
  - type: textarea
    id: deployment
    attributes:
      label: Deployment
      description: Name the service and its version, the operating system, the number of hosts, and how Quorate is installed (.deb, .rpm, container, Helm chart or checkout).
    validations:
      required: true
  - type: textarea
    id: status
    attributes:
      label: Status
      description: Paste the output of `ts status` and `ts check cluster`. For a failover that was unexpected or did not happen, add that of `ts why` and `ts history`.
      render: text
  - type: textarea
    id: bundle
    attributes:
      label: Support bundle
      description: >-
        Run `ts report`, and attach the file `quorate-report-TIME.tar.gz`. It contains no secrets, passwords or keys,
        but it does contain addresses, user names and event data, so review it first. If the monitor does not start,
        attach the output of `ts check config` and `journalctl -u quorated` instead.
