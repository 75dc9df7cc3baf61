# Builds the image of Caisson from a clone, for this machine's processor (docs/install/container.md):
#
#   podman build -t localhost/caisson .
#   docker build -t localhost/caisson -f Containerfile .
#
# BASE_IMAGE must be a Debian 12, because the image gets that release's libraries. MICROMAMBA_IMAGE must have the
# program /bin/micromamba, which gets GCC, CMake and Python from conda-forge.
ARG BASE_IMAGE=docker.io/library/debian:12
ARG MICROMAMBA_IMAGE=docker.io/mambaorg/micromamba:2.9.0

FROM ${MICROMAMBA_IMAGE} AS micromamba

# What scripts/install-tools and scripts/setup install. scripts/in-debian runs its commands in this stage.
FROM ${BASE_IMAGE} AS tools
ARG CAISSON_DEBIAN_MIRROR=""
WORKDIR /caisson
COPY --from=micromamba /bin/micromamba /usr/local/bin/
COPY scripts/debian-mirror scripts/install-tools scripts/progress scripts/
# When Debian 12 has left the mirrors, apt needs Debian's archive. When the keys of its security updates have expired
# as well, apt refuses those, and the tools come from the last point release.
RUN if sources=$(scripts/debian-mirror bookworm bookworm-security) && echo "$sources" | grep -q valid-until; then \
    rm -f /etc/apt/sources.list.d/debian.sources && echo "$sources" >/etc/apt/sources.list && \
    { apt-get update -qq || sed -i '/ bookworm-security /d' /etc/apt/sources.list; }; fi
# Packages must not start their services. scripts/in-debian needs rsync, socat and tini.
RUN printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d && chmod +x /usr/sbin/policy-rc.d && \
    scripts/progress "Updating the package lists" apt-get update && \
    DEBIAN_FRONTEND=noninteractive scripts/progress "Installing the container's tools" \
    apt-get install -y --no-install-recommends ca-certificates rsync socat tini && apt-get clean
# pip has CAs of its own, and would not trust those that the base image adds for a proxy.
ENV PIP_CERT=/etc/ssl/certs/ca-certificates.crt
RUN scripts/install-tools /usr/local
COPY .python-version ./
COPY scripts/setup scripts/check-space scripts/check-tools scripts/debian-release scripts/private-apt \
    scripts/requirements.txt scripts/setup-python scripts/unpack-libraft scripts/
RUN scripts/setup && apt-get clean
# An image for tests also gets Node.js, which scripts/test --quick needs.
ARG SETUP_OPTION=""
RUN scripts/install-tools ${SETUP_OPTION:+--node} /usr/local && scripts/setup ${SETUP_OPTION} && apt-get clean

# scripts/image decides which files the image has. Its layers are unpacked here, and copied into the last stage.
FROM tools AS build
ARG CAISSON_DEBIAN_MIRROR=""
COPY . .
RUN scripts/build release caisson && scripts/static
RUN scripts/image --no-build --cli --platform "$(dpkg --print-architecture)" && \
    skopeo copy --quiet oci:build/image:caisson dir:build/layers && mkdir /image && \
    for layer in $(python3 -c 'import json, sys; print(*(x["digest"][7:] for x in json.load(sys.stdin)["layers"]))' \
    <build/layers/manifest.json); do tar -xpzf "build/layers/$layer" --numeric-owner -C /image || exit; done

# A stage cannot take its configuration from a file, so this repeats that of scripts/image. A test compares the two.
FROM scratch
COPY --from=build /image /
USER 10001:10001
ENV PATH=/usr/bin
ENTRYPOINT ["/usr/bin/caisson"]
CMD ["serve", "--data-dir", "/var/lib/caisson", "--listen", "[::]:5000"]
WORKDIR /var/lib/caisson
VOLUME ["/var/lib/caisson"]
EXPOSE 5000/tcp
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s CMD ["/usr/bin/caisson", "health"]
ARG REVISION=""
ARG CREATED=""
LABEL org.opencontainers.image.title="Caisson" \
    org.opencontainers.image.description="A container registry that stays up when a server dies" \
    org.opencontainers.image.version="0.12.0" \
    org.opencontainers.image.revision="${REVISION}" \
    org.opencontainers.image.created="${CREATED}"
