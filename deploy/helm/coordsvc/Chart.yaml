apiVersion: v2
name: coordsvc
description: Tracks worker processes, and hands their work over when they crash or leave
type: application
version: 0.1.0
# The image's tag, unless image.tag is set.
appVersion: unversioned
# The preStop hook sleeps without a program.
kubeVersion: ">=1.30.0-0"
