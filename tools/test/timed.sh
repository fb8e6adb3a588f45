#!/usr/bin/env bash
# Runs a command, and then writes the processor time of all its processes that have ended to the file $1. In a PID
# namespace this shell is process 1, which reaps orphans.
file=$1
shift
trap 'times >"$file"' EXIT
"$@"
