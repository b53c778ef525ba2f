// What can decide the capabilities in certificates.

/** A contract that grants capabilities. */
export interface GrantContract {
  /** The JSON-RPC server, which is trusted. */
  readonly url: string
  readonly address: string
  readonly chainId: number
}

/** A list of grants in a cluster that tolerates Byzantine faults. */
export interface GrantCluster {
  readonly name: string
  /** The home of the member that `ca` commands ask. */
  readonly home?: string | undefined
}

/** A contract, or a list in a cluster. */
export type GrantSource = GrantContract | GrantCluster

/** Gives what `agent.cluster.grants(name, agent)` gives. It rejects if no quorum confirms the read. */
export type ClusterGrantsReader = (
  list: GrantCluster,
  agent: string,
  signal: AbortSignal,
) => Promise<{
  readonly cluster: string
  readonly owner: string
  readonly grants: readonly { readonly agent: string; readonly capabilities: number }[]
}>
