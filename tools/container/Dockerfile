# Squall for Linux, with the runtimes of its tutorials. compose.yaml has the permission that the supervisor needs.
# Debian removes old versions of its packages, so none is pinned.
# hadolint global ignore=DL3008
FROM rust:1.100-bookworm AS build
RUN apt-get update && apt-get install --yes --no-install-recommends python3-pip python3-venv xz-utils
COPY --from=node:26-bookworm-slim /usr/local/bin/node /usr/local/bin/node
WORKDIR /source
COPY . .
RUN cargo xtask wheel

FROM python:3.13-slim-bookworm
ARG PACKAGES="gcc gdb libc6-dev redis-server"
# hadolint ignore=SC2086
RUN apt-get update && apt-get install --yes --no-install-recommends libatomic1 $PACKAGES && rm -rf /var/lib/apt/lists/*
# Debian's Go 1.19 rejects a current go.mod. This one can also download a newer toolchain, into $HOME/go.
COPY --from=golang:1.26-bookworm /usr/local/go /usr/local/go
COPY --from=node:26-bookworm-slim /usr/local/bin/node /usr/local/bin/node
ENV PATH=/usr/local/go/bin:$PATH
RUN --mount=from=build,source=/source/target/wheels,target=/wheels pip install --no-cache-dir --no-index /wheels/*.whl
ENV HOME=/tmp
USER 1000
WORKDIR /work
CMD ["bash"]
