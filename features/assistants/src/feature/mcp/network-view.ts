// The network of an agent, read through its control methods.

import type { CallBasics } from '@myelin/feature'

/** What an MCP server may see of the network of its agent. */
export interface NetworkView {
  /** Connected peers and known agents. */
  peers(): Promise<unknown>
  /** Who is connected with whom. */
  topology(): Promise<unknown>
  /** What has happened in the network, newest last. */
  events(): Promise<unknown>
}

export function networkView(agent: Pick<CallBasics, 'callMethod'>): NetworkView {
  const look = (method: keyof NetworkView) => () => agent.callMethod(method, {})
  return { peers: look('peers'), topology: look('topology'), events: look('events') }
}
