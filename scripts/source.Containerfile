# Runs scripts/release in a container, so the host needs no Swift. In a clone:
#
#   docker build -f scripts/source.Containerfile --output .build/dist .
#
#   --build-arg ATOLL_QUICK=1       an unoptimized binary, which builds faster
#   --build-arg SWIFT_IMAGE=IMAGE   another image that has Swift and apt-get
#
# ATOLL_ROCKSDB and CONDA_FORGE_MIRROR are build arguments too; see docs/how-to/install.md.
ARG SWIFT_IMAGE=docker.io/library/swift:6.3-bookworm
FROM ${SWIFT_IMAGE} AS build
WORKDIR /src
# The libraries have their own layer, which stays cached when the sources change.
COPY scripts/prepare scripts/mimalloc scripts/
RUN scripts/prepare release
COPY . .
ARG ATOLL_QUICK
ARG ATOLL_ROCKSDB
ARG CONDA_FORGE_MIRROR
RUN scripts/release /dist

FROM scratch
COPY --from=build /dist /
