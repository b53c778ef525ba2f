// One copy of a vault whose members call each other within the process. No timer fires and no mail leaves, so
// only the steps of a history make something happen.

import { type Clock, type Random, silentLogger } from '@myelin/base'
import type { AgentId, AgentKeys } from '@myelin/identity'
import type { Simulation } from '@myelin/testkit'
import { DataKeys, Exchange, Vault, type VaultNetwork, type VaultStore } from '@myelin/vault'

export interface Copy {
  readonly vault: Vault
  readonly exchange: Exchange
  readonly store: VaultStore
}

export interface CopyParts {
  readonly simulation: Simulation
  readonly random: Random
  readonly self: AgentKeys
  readonly founder: AgentId
  readonly inviter?: AgentId | undefined
  readonly store: VaultStore
  readonly keys: DataKeys
  readonly network: Pick<VaultNetwork, 'request'> & Partial<VaultNetwork>
  /** How far its clock is ahead. */
  skewMs(): number
}

export function firstKeys(): DataKeys {
  return new DataKeys([[1, new Uint8Array(32).fill(1)]])
}

export function openCopy(given: CopyParts): Copy {
  const { simulation, random, self, founder, inviter, store, keys, network, skewMs } = given
  const { agent, publicKey } = self
  const clock: Clock = {
    wallMs: () => simulation.wallMs + skewMs(),
    monotonicMs: () => simulation.nowMs,
    setTimer: () => ({ cancel: () => {} }),
    defer: queueMicrotask,
  }
  const parts = { store, clock, random, keys, keepKeys: () => {} }
  const id = new Uint8Array(16).fill(1)
  const signer = { agent, publicKey, sign: (bytes: Uint8Array) => self.sign(bytes) }
  const vault = new Vault({ ...parts, id, founder, inviter, signer })
  const exchange = new Exchange({
    ...parts,
    vault,
    vaultId: id,
    self: agent,
    logger: silentLogger,
    // All copies are honest, and checking takes most of the time.
    verify: async () => true,
    network: {
      tell: () => {},
      post: () => new Promise(() => {}),
      isConnected: () => false,
      connected: () => [],
      ...network,
    },
  })
  return { vault, exchange, store }
}
