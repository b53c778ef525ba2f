# The agent, the authority and the command line: one image. Build it from the root of the repository:
#   docker build --file deploy/Dockerfile --tag localhost/myelin:0.5.0 .
# with the optional packages that you need, in place of the ones below:
#   --build-arg OPTIONAL="@chainsafe/libp2p-quic @nats-io/transport-node"

FROM node:26-bookworm-slim AS build
WORKDIR /build
COPY . .
RUN npm ci && npm run package

FROM node:26-bookworm-slim
ARG OPTIONAL="@chainsafe/libp2p-quic"
# SoftHSM stands in for the token of the authority; a real one comes with a module of its own.
RUN apt-get update && apt-get install --yes --no-install-recommends softhsm2 && rm -rf /var/lib/apt/lists/*
COPY --from=build /build/myelin-*.tgz /tmp/
RUN npm install --global /tmp/myelin-*.tgz $OPTIONAL && rm /tmp/myelin-*.tgz && npm cache clean --force
# Volumes take their owner from here.
RUN install --directory --owner node --group node /var/lib/myelin
USER node
WORKDIR /var/lib/myelin
ENTRYPOINT ["myelin"]
