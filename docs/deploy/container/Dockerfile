# syntax=docker/dockerfile:1
# One node in a container:
#   docker build --file docs/deploy/container/Dockerfile --tag rakit:0.6.0 .
# The folder /var/lib/rakit is all that a node has (`rakit init` makes it): mount one that lasts there, on a disk that flushes.

FROM rust:1.95.0-bookworm AS toolchain

# `--build-context build=DIR` replaces this stage with a folder that holds a built `rakit`.
FROM toolchain AS build
WORKDIR /source
ENV CARGO_INCREMENTAL=0 RUSTUP_TOOLCHAIN=1.95.0
# Compilers first: they change less often than the source.
COPY .ci/setup .ci/setup
RUN .ci/setup compile
COPY . .
RUN --mount=type=cache,target=/usr/local/cargo/registry \
    --mount=type=cache,target=/source/target \
    make package-program && \
    strip --strip-debug -o /rakit target/production/rakit

# glibc and libstdc++ are all that the program wants, bash is for the probe.
FROM debian:bookworm-slim
# The number is written down: volumes keep it.
RUN useradd --system --uid 10001 --user-group --home-dir /var/lib/rakit --shell /usr/sbin/nologin rakit && \
    install --directory --owner=rakit --group=rakit --mode=0700 /var/lib/rakit
# `rakit verify` and `rakit witness` read public sites over HTTPS.
COPY --from=toolchain /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /rakit /usr/local/bin/rakit
COPY --chmod=0755 docs/deploy/container/probe /usr/local/bin/rakit-probe
COPY LICENSE docs/using/attribution.md /usr/share/doc/rakit/
USER 10001:10001
WORKDIR /var/lib/rakit
VOLUME /var/lib/rakit
# public, officer, peer; ops is on loopback and stays there.
EXPOSE 8080 8081 8082
# Hands leadership over, drains, flushes; give it 60 s.
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=5s --timeout=3s --start-period=10m --retries=3 CMD ["rakit-probe", "/readyz"]
ENTRYPOINT ["rakit"]
CMD ["serve", "--config", "/var/lib/rakit/rakit.toml"]
