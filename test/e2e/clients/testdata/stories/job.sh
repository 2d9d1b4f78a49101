#!/usr/bin/env bash
# The agent's program for coordsvc worker-check. It works below a shell that dies of SIGTERM at once, as under
# `npm start`. With the argument linux, it has a process group of its own, as under `timeout`.
name=${COORDSVC_SUBSCRIPTION:-chief}

# At the end of a lease, the agent kills the program within 0.4 s. A busy machine may need longer to start `sleep`, and
# work that was killed before its last line would seem to run on.
stop() {
  [ "$COORDSVC_WORKER_STOP_SECONDS" = 0 ] || sleep "$COORDSVC_WORKER_STOP_SECONDS"
  echo "coordsvc-check: stop $name"
  exit
}

work() {
  trap stop TERM
  sleep 600 &
  echo "coordsvc-check: start $name"
  wait
}

[ "$1" = linux ] && set -m
work &
wait
