#!/bin/sh
# The agent's step under faults. Its argument is the subscription.
last=${COORDSVC_CHECKPOINT:-0}
echo step "$1" "$COORDSVC_FENCING_TOKEN" "$(date +%s%6N)" "$last"
echo $((last + 1)) >"$COORDSVC_CHECKPOINT_FILE"
