# One job for each long suite of tools/test/suites.ts; a unit test compares the two lists. The container is the same as
# in commit.yml.
name: nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  suite:
    name: ${{ matrix.suite }}
    strategy:
      fail-fast: false
      matrix:
        suite:
          - seeds
          - operations
          - pairs
          - variants
          - engines
          - addresses
          - faults
          - node24-servers
          - acceptance
          - install
          - guides
          - packages
          - docker
          - device
          - quick-start
          - chart
          - sweeps
          - node24
          - sentinel
          - conda
          - kubernetes
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    # Kubernetes needs cgroup v1, which GitHub's own runners lack.
    continue-on-error: ${{ matrix.suite == 'kubernetes' }}
    container:
      image: node:20-bookworm
      options: --privileged --init
      volumes: [/tmp]
    steps:
      - uses: actions/checkout@v5
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: npm run test:all -- ${{ matrix.suite }}
