# The tests run on Debian as root. The container is privileged because they create namespaces and mounts, and /tmp is
# a volume because their overlay file systems cannot be placed on the container's own.
name: commit

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: commit-${{ github.head_ref || github.sha }}
  cancel-in-progress: true

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    # Without a container, the job is not root, which these checks must not need.
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      - run: npm ci
      - run: npm run check

  test:
    runs-on: ubuntu-24.04
    # .ci/run allows each of its two parts 40 minutes.
    timeout-minutes: 85
    container:
      image: node:20-bookworm
      options: --privileged --init
      volumes: [/tmp]
    steps:
      - uses: actions/checkout@v5
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/run
