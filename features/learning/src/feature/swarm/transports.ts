// The transports for the sessions of a swarm on one machine.

/** The address on which the coordinator listens, by transport. */
export const listenAddresses = {
  tcp: () => '/ip4/127.0.0.1/tcp/0',
  websocket: () => '/ip4/127.0.0.1/tcp/0/ws',
  quic: () => '/ip4/127.0.0.1/udp/0/quic-v1',
  ipc: (path: string) => `/unix/${encodeURIComponent(path)}`,
  shm: (path: string) => `/shm/${encodeURIComponent(path)}`,
} as const

export type SwarmTransport = keyof typeof listenAddresses

export const swarmTransports = Object.keys(listenAddresses) as readonly SwarmTransport[]
