# From the top of the project:
#   docker build -f cluster/image/Dockerfile --build-arg REVISION=$(git rev-parse HEAD) -t amas:0.1.0 .
# With --target amas-tools: amas-drill and provider-sim as well.

FROM docker.io/library/swift:6.3.1-bookworm AS build
WORKDIR /amas
COPY cluster/lib/packages.sh cluster/lib/
RUN . ./cluster/lib/packages.sh && apt-get update && \
    apt-get install -y --no-install-recommends $swift_packages $dashboard_packages $image_packages && rm -rf /var/lib/apt/lists/*
COPY Package.swift ./
COPY Tests Tests
COPY Sources Sources
COPY docs/examples docs/examples
COPY cluster/dashboard cluster/swift cluster/
COPY cluster/lib/common.sh cluster/lib/clang cluster/lib/swiftc cluster/lib/
RUN cluster/dashboard && cluster/swift build -c release --product amas
COPY cluster/image/make-root cluster/image/
# For git targets and the history of a workspace. Set it to "" for a smaller image without them.
ARG DEBIAN_PROGRAMS="/usr/bin/git /usr/lib/git-core/git-remote-http /usr/lib/git-core/git-remote-https"
RUN cluster/image/make-root /rootfs .build/release/amas $DEBIAN_PROGRAMS

FROM build AS build-tools
RUN cluster/swift build -c release --product amas-drill && cluster/swift build -c release --product provider-sim && rm -r /rootfs && \
    cluster/image/make-root /rootfs .build/release/amas .build/release/amas-drill .build/release/provider-sim

FROM scratch AS base
ARG VERSION=0.1.0
ARG REVISION=unknown
LABEL org.opencontainers.image.description="A highly available cluster that runs AI agents" \
      org.opencontainers.image.version=$VERSION \
      org.opencontainers.image.revision=$REVISION
ENV PATH=/usr/local/bin:/usr/bin HOME=/tmp

FROM base AS amas-tools
LABEL org.opencontainers.image.title=amas-tools
COPY --from=build-tools /rootfs /
USER 10001:10001
ENTRYPOINT ["/usr/local/bin/amas-drill"]

FROM base AS amas
LABEL org.opencontainers.image.title=amas
COPY --from=build /rootfs /
# An empty folder, for its owner's sake: a new volume takes that over.
COPY --from=build --chown=10001:10001 /rootfs/etc/amas /var/lib/amas
USER 10001:10001
VOLUME /var/lib/amas
EXPOSE 8080
ENTRYPOINT ["/usr/local/bin/amas"]
CMD ["serve", "--config", "/etc/amas/amas.yaml"]
