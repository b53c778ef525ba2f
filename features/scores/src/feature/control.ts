// The control methods. A command that challenges reads its table and verifies by itself; the agent only carries its calls.

import { base64urlDecode, base64urlEncode, emptyBytes } from '@myelin/base'
import { count, flag } from '@myelin/base/check'
import type { FeatureCall } from '@myelin/feature'
import {
  base64url,
  controlOf,
  type MethodDeclarations,
  type MethodsOf,
  objectOf,
  shortText,
} from '@myelin/feature/methods'
import type { AgentId } from '@myelin/identity'
import { tableModelFromFile } from '@myelin/learning/tables'
import { scoreError } from '../errors.ts'
import { messageBytesMax } from '../limits.ts'
import type { ModelCommitment } from '../owner.ts'
import { askOwner, type Scores } from './open.ts'

export interface ShownCommitment {
  /** Missing if the agent has no model. */
  readonly commitment?: string
  readonly allowances: readonly { agent: string; name: string; proofs: number }[]
}

type Call = FeatureCall<Scores>

const peer = shortText
const bytesOf = (text: string) => base64urlDecode(text) ?? emptyBytes

export const scoreMethods = {
  'score-commit': {
    describes: 'Commits the agent to the model in `file`.',
    params: { file: base64url, replace: flag },
    result: objectOf<ShownCommitment>(),
  },
  'score-allow': {
    describes: 'Sets how many proofs a peer may ask for.',
    params: { peer, proofs: count },
    result: objectOf<ShownCommitment>(),
  },
  'score-commitment': {
    describes: 'Returns the commitment to the model, and the allowances of peers.',
    params: {},
    result: objectOf<ShownCommitment>(),
  },
  'score-ask': {
    describes: 'Asks a peer for its commitment, or for a proof.',
    params: { peer, call: base64url, isProof: flag },
    result: objectOf<{ answer: string }>(),
  },
} as const satisfies MethodDeclarations

export type ScoreMethods = MethodsOf<typeof scoreMethods>

export const scoreControl = controlOf<typeof scoreMethods, Call>(scoreMethods, {
  async 'score-commit'({ file, replace }, call) {
    const model = tableModelFromFile(bytesOf(file))
    if (!model.ok) throw scoreError('SCORE_MODEL', `the model cannot be used: ${model.fault}`)
    return shown(await (await call.slot.open()).commit(model.value, { replace }), call)
  },
  async 'score-allow'({ peer, proofs }, call) {
    const agent = (proofs === 0 && call.peers.any(peer)) || call.peers.target(peer)
    return shown(await (await call.slot.open()).allow(agent, proofs), call)
  },
  'score-commitment': async (_params, call) =>
    shown(await (await call.slot.openIfUsed())?.commitment(), call),
  async 'score-ask'({ peer, call, isProof }, { host, peers, signal }) {
    const answer = await askOwner(host, await peers.find(peer, { mayBeAway: true }), {
      call: bytesOf(call),
      isProof,
      signal,
    })
    const fits = answer instanceof Uint8Array && answer.length <= messageBytesMax
    return { answer: fits ? base64urlEncode(answer) : '' }
  },
})

function shown(status: ModelCommitment | undefined, { peers }: Call): ShownCommitment {
  const allowances = Object.entries(status?.allowances ?? {}).map(([agent, proofs]) => {
    return { agent, name: peers.nameOf(agent as AgentId), proofs }
  })
  return { ...status, allowances }
}
