// The values of a cluster in one map, with failures on demand. The end-to-end test runs PBFT.

import { setImmediate } from 'node:timers/promises'
import { MyelinError } from '@myelin/base'
import type { ClusterStatus } from '@myelin/cluster'
import type { MembersCluster } from '../src/feature/register-cluster.ts'

interface Value {
  readonly value: Uint8Array
  readonly revision: number
}

export const noQuorum = new MyelinError('CONSENSUS_NO_QUORUM', 'too few members answer')
export const tooLarge = new MyelinError('CONSENSUS_TOO_LARGE', 'the cluster is full')

export class MemoryCluster implements MembersCluster {
  readonly values = new Map<string, Value>()
  voters: readonly string[] = []
  tolerates: ClusterStatus['tolerates'] = 'lies'
  /** Called before each read that needs a quorum, and before and after each write. It may throw. */
  intercept: (step: 'read' | 'before' | 'after', key: string) => unknown = () => {}
  #revision = 0

  get isMember(): boolean {
    return this.voters.length > 0
  }

  async status(): Promise<ClusterStatus> {
    return { tolerates: this.tolerates, members: { voters: this.voters } } as ClusterStatus
  }

  async get(key: string, { isLocal = false } = {}): Promise<Value | undefined> {
    if (!isLocal) await Promise.all([setImmediate(), this.intercept('read', key)])
    return this.values.get(key)
  }

  async list(prefix = ''): Promise<string[]> {
    return [...this.values.keys()].filter((key) => key.startsWith(prefix))
  }

  async put(key: string, value: Uint8Array, options: { readonly if?: number | undefined } = {}) {
    await Promise.all([setImmediate(), this.intercept('before', key)])
    const revision = this.values.get(key)?.revision ?? 0
    if (revision !== (options.if ?? revision)) return { isDone: false, revision }
    this.#revision += 1
    this.values.set(key, { value, revision: this.#revision })
    await this.intercept('after', key)
    return { isDone: true, revision: this.#revision }
  }

  async delete(key: string) {
    return { isDone: this.values.delete(key), revision: this.#revision }
  }
}
