// The implementation of the control methods for mixes.

import { base64urlDecode, base64urlEncode } from '@myelin/base'
import { type CallBasics, NodeError } from '@myelin/feature'
import { controlOf } from '@myelin/feature/methods'
import type { AgentMix } from './agent-mix.ts'
import { noMix } from './names.ts'
import { mixMethods } from './protocol.ts'

interface Call extends CallBasics {
  readonly slot: { readonly running: { readonly mix: AgentMix } | undefined }
}

export const mixControl = controlOf<typeof mixMethods, Call>(mixMethods, {
  'mix-audit': async ({ agent }, { peers, slot }) => await mixOf(slot).audit(peers.target(agent)),
  'mix-status': async ({ probes }, { peers, slot }) => {
    const mix = mixOf(slot)
    const status = probes ? await mix.probe() : mix.status
    const mixes = status.mixes.map((one) => ({ ...one, name: peers.nameOf(one.agent) }))
    return { ...status, mixes }
  },
  'mix-request': async ({ agent, service, payload, answerBytesMax }, { peers, slot, signal }) => {
    const bytes = base64urlDecode(payload)
    if (bytes === undefined) throw new NodeError('NODE_PEER', 'the payload is not in base64url')
    const peer = peers.target(agent)
    const mix = mixOf(slot)
    const answer = await mix.request(peer, service, bytes, { answerBytesMax, signal })
    return { agent: peer, payload: base64urlEncode(answer) }
  },
})

function mixOf({ running }: Call['slot']): AgentMix {
  if (running === undefined) throw noMix()
  return running.mix
}
