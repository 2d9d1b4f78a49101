#!/usr/bin/env bash
# The agent's program for coordsvc worker-check. It works below a shell that dies of SIGTERM at once, as under
# `npm start`. With the argument linux, it has a process group of its own, as under `timeout`.
name=${COORDSVC_SUBSCRIPTION:-chief}

work() {
  trap 'sleep "$COORDSVC_WORKER_STOP_SECONDS"; echo "coordsvc-check: stop $name"; exit' TERM
  sleep 600 &
  echo "coordsvc-check: start $name"
  wait
}

[ "$1" = linux ] && set -m
work &
wait
