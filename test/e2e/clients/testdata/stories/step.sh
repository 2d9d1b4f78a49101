#!/usr/bin/env bash
# The agent's step for coordsvc worker-check. With COORDSVC_WORKER_STOP_SECONDS, it lasts until it is asked to stop.
name=$COORDSVC_SUBSCRIPTION

asked() {
  reason=$(curl -fsS "$COORDSVC_AGENT/stopping" | sed -n 's/.*"reason":"\([a-z]*\)".*/\1/p')
  [ -n "$reason" ] && echo "coordsvc-check: asked $name $reason"
}

trap 'asked; exit 1' TERM
echo "coordsvc-check: from $name ${COORDSVC_CHECKPOINT:-0}"
echo "coordsvc-check: start $name"
if [ "$COORDSVC_WORKER_STOP_SECONDS" != 0 ]; then
  until asked; do sleep 0.2; done
  sleep "$COORDSVC_WORKER_STOP_SECONDS"
fi
echo $((COORDSVC_CHECKPOINT + 1)) >"$COORDSVC_CHECKPOINT_FILE"
echo "coordsvc-check: stop $name"
