// The owner and the verifier inside an agent, and what the agent asks of them.

import { join } from 'node:path'
import { is } from '@myelin/base/options'
import type { AllDuties, FeatureHost, HealthLine } from '@myelin/feature'
import { type AgentId, parseAgentId } from '@myelin/identity'
import type { Table, TableModel } from '@myelin/learning/tables'
import { type ChallengeOptions, challenge, type ProvedScore } from '../challenge.ts'
import { checkOptions, scoreError } from '../errors.ts'
import { proofTimeoutMs } from '../limits.ts'
import { cacheName, callType } from '../names.ts'
import { type ModelCommitment, Owner } from '../owner.ts'
import { scoreWorker } from '../proving/worker.ts'

/** Proofs that a hidden linear model reaches a score. `commit` and `challenge` need the package `o1js`. */
export interface AgentScores {
  /** Quantises the model, and stores it with a salt. Throws `SCORE_MODEL` if it does not fit, or if there is another one. */
  commit(model: TableModel, options?: { readonly replace?: boolean }): Promise<ModelCommitment>
  /** Sets how many more proofs a peer may ask for. Each tells it up to 7 bits about the weights. */
  allow(peer: AgentId, proofs: number): Promise<ModelCommitment>
  /** Undefined if this agent has committed to no model. */
  commitment(): Promise<ModelCommitment | undefined>
  /** Sends the peer random rows of the table, and verifies its proofs. Throws `SCORE_PROOF` for a false one. */
  challenge(peer: AgentId, table: Table, options: ChallengeOptions): Promise<ProvedScore>
}

export interface Scores extends AgentScores {}

export function askOwner(
  { fabric }: Pick<FeatureHost, 'fabric'>,
  peer: AgentId,
  { call, isProof, signal }: { call: Uint8Array; isProof: boolean; signal: AbortSignal },
): Promise<unknown> {
  const options = { signal, ...(isProof && { timeoutMs: proofTimeoutMs }) }
  return fabric.request(peer, callType, call, options).then(({ payload }) => payload)
}

export async function openScores(host: FeatureHost): Promise<Scores & AllDuties> {
  const { home, random, logger } = host
  const owner = await Owner.open({
    store: home.store,
    passphrase: home.passphrase,
    random,
    logger,
    newWorker: scoreWorker,
    cache: home.path && join(home.path, cacheName),
  })
  const closing = new AbortController()
  host.handle(callType, ({ from, payload, signal }) => owner.answer(from, payload, signal))
  return {
    async commit(model, options = {}) {
      checkOptions('scores.commit', options, { replace: is.flag })
      return await owner.commit(model, options.replace ?? false)
    },
    allow: async (peer, proofs) => await owner.allow(requireAgentId(peer), proofs),
    commitment: async () => owner.status,
    async challenge(peer, table, options) {
      checkOptions('scores.challenge', options, {
        atLeast: is.number,
        samples: is.number,
        commitment: is.text,
        target: is.text,
        signal: is.signal,
        onProgress: is.callback,
      })
      const signal = AbortSignal.any([closing.signal, options?.signal ?? closing.signal])
      await using worker = scoreWorker()
      const ask = (call: Uint8Array, isProof: boolean) =>
        askOwner(host, peer, { call, isProof, signal })
      return await challenge({ ask, worker, random }, table, { ...options, signal })
    },
    health: () => healthOf(owner),
    async forgetPeer(peer) {
      if (owner.status?.allowances[peer] === undefined) return { remaining: [], unchecked: [] }
      await owner.allow(peer, 0)
      return {
        ended: [{ kind: 'allowance', note: 'for proofs about the model' }],
        remaining: [],
        unchecked: [],
      }
    },
    end: () => {},
    async close() {
      closing.abort()
      await owner[Symbol.asyncDispose]()
    },
  }
}

function requireAgentId(peer: AgentId): AgentId {
  if (typeof peer === 'string' && parseAgentId(peer).ok) return peer
  throw scoreError('SCORE_OPTION', 'name the peer by its agent id')
}

export function healthOf({ status, failure }: Owner): HealthLine[] {
  if (status === undefined) return []
  if (failure !== undefined) {
    const says = `the last proof has failed: ${failure}`
    return [{ check: 'proofs', state: 'warning', says, mend: 'myelin install scores' }]
  }
  const left = Object.values(status.allowances).reduce((sum, proofs) => sum + proofs, 0)
  const says = `committed to a model; proofs that peers may ask for: ${left}`
  return [{ check: 'proofs', state: 'ok', says, figures: { proofs_left: left } }]
}
