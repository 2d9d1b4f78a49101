#!/bin/sh
# Its checkpoint chooses what it does: 10 has a backlog, 11 comes again in an hour, and 20 hangs.
last=${COORDSVC_CHECKPOINT:-0}
echo "from $last"
case $last in
10) echo 0 >"$COORDSVC_NEXT_IN_FILE" ;;
11) printf ' 1h\r\n' >"$COORDSVC_NEXT_IN_FILE" ;;
20) exec sleep 600 ;;
esac
echo $((last + 1)) >"$COORDSVC_CHECKPOINT_FILE"
