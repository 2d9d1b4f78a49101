# Serves the names p0 to p3, or stands in the election e, with the released agent.
work='trap "echo stop $name; exit" TERM; echo "begin $name $COORDSVC_FENCING_TOKEN"; while :; do sleep 1 & wait; done'
if [ "$1" = elect ]; then
	exec "$AGENT" agent --elect e --lease 20s -- sh -c "name=e; $work"
fi
exec "$AGENT" agent --each 'p{0..3}' -- sh -c "name=\$COORDSVC_SUBSCRIPTION; $work"
