// The option `--mesh` for programs.

import type { CreateAgentOptions } from './create-options.ts'

/**
 * Settings for an agent that finds your other agents on this machine and in the local network, and
 * that they can find: `createAgent({ name: 'reviewer', ...inMesh })`.
 */
export const inMesh = {
  listen: ['/ip4/0.0.0.0/tcp/0'],
  mesh: { isOn: true, admission: 'accept' },
  discovery: { use: ['static', 'mdns', 'gossip'] },
} as const satisfies CreateAgentOptions
