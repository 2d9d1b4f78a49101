# A worker's image needs only one file from coordsvc.
FROM debian:13-slim
COPY --from=coordsvc:local /coordsvc /usr/local/bin/
COPY work /usr/local/bin/
ARG VERSION
ENV VERSION=$VERSION
