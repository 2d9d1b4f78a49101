# check=error=true

# The build needs nothing but Go and the module proxy; the same sources and versions give the same bytes, for whatever
# platform, without emulating it.
# The builder without buildx defines none of the arguments for platforms, and builds for its own.
FROM --platform=${BUILDPLATFORM:-linux} golang:1.27.5-bookworm AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
ARG VERSION=unversioned
ARG TARGETOS
ARG TARGETARCH
RUN CGO_ENABLED=0 GOOS=$TARGETOS GOARCH=$TARGETARCH go build -trimpath -buildvcs=false -ldflags "-s -w -buildid= -X main.version=${VERSION}" -o /out/coordsvc ./cmd/coordsvc
RUN mkdir -p /out/empty
RUN bash scripts/notices >/out/THIRD_PARTY_NOTICES

# One static binary with its licences, the certificates that webhooks over https are checked against, a directory for
# the embedded store, and one for the files of `coordsvc demo`.
FROM scratch
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/ca-certificates.crt
COPY --from=build /out/coordsvc /coordsvc
COPY --from=build /src/LICENSE /out/THIRD_PARTY_NOTICES /licenses/
COPY --from=build --chown=65532:65532 /out/empty /data
COPY --from=build --chown=65532:65532 /out/empty /tmp
USER 65532:65532
ENV COORDSVC_DATA_DIR=/data PATH=/
VOLUME /data
ARG VERSION=unversioned
ARG REVISION=unknown
LABEL org.opencontainers.image.title=coordsvc \
      org.opencontainers.image.description="Gives each subscription one owner, and says when one does not run" \
      org.opencontainers.image.licenses=Apache-2.0 \
      org.opencontainers.image.version=$VERSION \
      org.opencontainers.image.revision=$REVISION
# Reachable only with COORDSVC_LISTEN=0.0.0.0:8080, which needs COORDSVC_AUTH_FILE or COORDSVC_INSECURE_NO_AUTH.
EXPOSE 8080
HEALTHCHECK --interval=10s --timeout=3s --start-period=10s CMD ["/coordsvc", "healthcheck"]
ENTRYPOINT ["/coordsvc"]
CMD ["serve"]
