// The control methods. A command that challenges reads its table and verifies by itself; the agent only carries its calls.

import { base64urlDecode, base64urlEncode, emptyBytes } from '@myelin/base'
import {
  controlTextBytesMax,
  type FeatureCall,
  type FeatureControl,
  payloadCheck,
} from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import { tableModelFromFile } from '@myelin/learning/tables'
import { checks } from '@myelin/wire'
import { scoreError } from '../errors.ts'
import { messageBytesMax } from '../limits.ts'
import type { ModelCommitment } from '../owner.ts'
import { askOwner, type Scores } from './open.ts'

export interface ShownCommitment {
  /** Missing if the agent has no model. */
  readonly commitment?: string
  readonly allowances: readonly { agent: string; name: string; proofs: number }[]
}

export interface ScoreMethods {
  /** `file` is that of the model, in base64url like `call` and `answer`. */
  readonly 'score-commit': { params: { file: string; replace: boolean }; result: ShownCommitment }
  readonly 'score-allow': { params: { peer: string; proofs: number }; result: ShownCommitment }
  readonly 'score-commitment': { params: Record<never, never>; result: ShownCommitment }
  readonly 'score-ask': {
    params: { peer: string; call: string; isProof: boolean }
    result: { answer: string }
  }
}

type Call = FeatureCall<Scores>

const peer = checks.text(controlTextBytesMax)
const bytesOf = (text: string) => base64urlDecode(text) ?? emptyBytes

export const scoreControl: FeatureControl<ScoreMethods, Call> = {
  schemas: {
    'score-commit': { file: payloadCheck, replace: checks.flag },
    'score-allow': { peer, proofs: checks.count },
    'score-commitment': {},
    'score-ask': { peer, call: payloadCheck, isProof: checks.flag },
  },
  calls: {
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
  },
}

function shown(status: ModelCommitment | undefined, { peers }: Call): ShownCommitment {
  const allowances = Object.entries(status?.allowances ?? {}).map(([agent, proofs]) => {
    return { agent, name: peers.nameOf(agent as AgentId), proofs }
  })
  return { ...status, allowances }
}
