name: Feature request
description: Quorate cannot do something that your deployment needs.
labels: [enhancement]
body:
  - type: textarea
    id: need
    attributes:
      label: The need
      description: Describe your deployment, and the task or failure that Quorate does not handle.
    validations:
      required: true
  - type: textarea
    id: proposal
    attributes:
      label: Proposal
      description: Show the command, configuration or behavior that you would like. If another tool does this well, name it.
  - type: textarea
    id: workaround
    attributes:
      label: Workaround
      description: Describe what you do today, and why it is not enough.
