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
          - quick-start
          - chart
          - sweeps
          - variants
          - install
          - guides
          - packages
          - acceptance
          - engines
          - conda
          - addresses
          - faults
          - sentinel
          - device
          - docker
          - kubernetes
          - seeds
          - node24
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: node:20-bookworm
      options: --privileged --init
      volumes: [/tmp]
    steps:
      - uses: actions/checkout@v5
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # Kubernetes needs cgroup v1, so GitHub's own runners report it as not run. Every other suite must run.
      - run: npm run test:all -- ${{ matrix.suite }} ${{ matrix.suite != 'kubernetes' && '--strict' || '' }}
