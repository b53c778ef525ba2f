// What members of a mesh tell each other. Signatures would stop nearly every mutation, so here each one counts as genuine: what
// comes behind them must hold too. The last four are whole receivers, which may refuse, and may not throw or grow.

import assert from 'node:assert/strict'
import { equalBytes, kib } from '@myelin/base'
import { AgentKeys, sealEnvelope } from '@myelin/identity'
import {
  agentKey,
  BoundedMembership,
  ClaimBook,
  everybody,
  everybodyTag,
  Gossip,
  Membership,
  type MembershipParts,
  openView,
  RevocationSpread,
  signView,
} from '@myelin/overlay'
import { type FuzzTarget, SeededRandom, VirtualClock } from '@myelin/testkit'
import { encodeGossip } from '../../../packages/overlay/src/gossip/message.ts'
import { encodeRouting } from '../../../packages/overlay/src/kademlia/message.ts'
import {
  accusationSigningBytes,
  openAccusation,
  sealAccusation,
} from '../../../packages/overlay/src/membership/accusation.ts'
import { encodeMessage } from '../../../packages/overlay/src/membership/message.ts'
import {
  openPresence,
  presenceSigningBytes,
  sealPresence,
} from '../../../packages/overlay/src/membership/presence.ts'
import { boundsWith } from './bounds.ts'

const random = new SeededRandom('the members of the mesh targets')
const [ann, ben, cem] = [1, 2, 3].map(() => AgentKeys.generate(random)) as [
  AgentKeys,
  AgentKeys,
  AgentKeys,
]
const nowMs = 1_700_000_000_000
const isGenuine = () => true
const signatureBytes = 64

function presenceOf(keys: AgentKeys, topics: readonly string[] = []) {
  const said = { name: 'älice', addresses: ['/ip4/127.0.0.1/tcp/1'], recordSequence: 1, topics }
  const body = { agent: keys.agent, incarnation: nowMs, isLeaving: false, ...said }
  return sealPresence(body, keys.sign(presenceSigningBytes(body)))
}

const accused = { accused: ann.agent, incarnation: nowMs, accuser: ben.agent }
const accusation = sealAccusation(accused, ben.sign(accusationSigningBytes(accused)))

const presence: FuzzTarget = {
  name: 'mesh-presence',
  bounds: boundsWith(),
  samples: () => [presenceOf(ann).encoded, presenceOf(ben, ['0123456789abcdef']).encoded],
  decode: (input) => {
    const opened = openPresence(input, isGenuine)
    if (!opened.ok) return undefined
    const again = sealPresence(opened.value, input.subarray(-signatureBytes))
    assert.ok(equalBytes(again.encoded, input), 'one presence has two encodings')
    return input.length
  },
}

const accusations: FuzzTarget = {
  name: 'mesh-accusation',
  bounds: boundsWith(),
  samples: () => [accusation.encoded],
  decode: (input) => (openAccusation(input, isGenuine).ok ? input.length : undefined),
}

const view: FuzzTarget = {
  name: 'mesh-view',
  bounds: boundsWith(),
  samples: async () => [
    await signView(ann, {
      takenMs: nowMs,
      members: [{ agent: ben.agent, incarnation: 1, state: 'failed' }],
    }),
  ],
  decode: (input) => (openView(input).ok ? input.length : undefined),
}

/** The bytes that a member sends for a message, or undefined if it refuses the message. */
function sentFor(
  input: Uint8Array,
  start: (parts: MembershipParts) => Pick<Membership, 'close' | 'receive'>,
): number | undefined {
  let sentBytes = 0
  const member = start({
    agent: ann.agent,
    signer: ann,
    clock: new VirtualClock(nowMs),
    random,
    book: new ClaimBook({ verify: isGenuine }),
    send: (_to, message) => {
      sentBytes += message.length
    },
    tell: () => {},
    describe: () => ({ name: 'ann', addresses: [], recordSequence: 1, topics: [] }),
  })
  const taken = member.receive(ben.agent, input)
  member.close()
  return taken.ok ? sentBytes : undefined
}

const membership: FuzzTarget = {
  name: 'mesh-membership',
  bounds: boundsWith({ inputBytesMax: 48 * kib, outputBytesMax: 64 * kib }),
  cost: 4,
  samples: () => [
    encodeMessage('ping', { number: 1, claims: [presenceOf(ben), accusation] }),
    encodeMessage('ask', { number: 2, body: ben.publicKey }),
    encodeMessage('summary', { body: new Uint8Array(2048) }),
    encodeMessage('state', { body: new Uint8Array(32).fill(255), claims: [presenceOf(cem)] }),
  ],
  decode: (input) =>
    sentFor(input, (parts) => {
      const member = new Membership(parts)
      member.start()
      return member
    }),
}

const envelope = sealEnvelope(
  {
    version: 1,
    id: new Uint8Array(16),
    from: ben.publicKey,
    to: everybody,
    type: 'data',
    timestampMs: nowMs,
    payload: new Uint8Array(20),
  },
  ben,
)

const gossip: FuzzTarget = {
  name: 'mesh-gossip',
  bounds: boundsWith({ inputBytesMax: 20 * kib, outputBytesMax: 64 * kib }),
  cost: 4,
  samples: () => [
    encodeGossip({ kind: 'message', envelope }),
    encodeGossip({ kind: 'have', tag: everybodyTag, ids: ['0123456789abcdef'] }),
    encodeGossip({ kind: 'want', ids: ['0123456789abcdef'] }),
    encodeGossip({ kind: 'graft', tag: everybodyTag }),
    encodeGossip({ kind: 'prune', tag: everybodyTag, backoffSeconds: 9, peers: [cem.agent] }),
  ],
  decode: (input) => {
    let sentBytes = 0
    const node = new Gossip({
      clock: new VirtualClock(nowMs),
      random,
      candidates: () => [ben.agent, cem.agent],
      send: (_to, message) => {
        sentBytes += message.length
      },
      verify: isGenuine,
    })
    node.listen(everybodyTag, { handle: () => {} })
    const taken = node.receive(ben.agent, input)
    node.close()
    return taken.ok ? sentBytes : undefined
  },
}

const routing: FuzzTarget = {
  name: 'mesh-routing',
  bounds: boundsWith({ inputBytesMax: 48 * kib, outputBytesMax: 64 * kib }),
  cost: 4,
  samples: () => {
    const [key, contacts] = [agentKey(cem.agent), [presenceOf(cem)]]
    const records = contacts.map((one) => ({ key, presence: one }))
    return [
      encodeRouting(presenceOf(ben), { kind: 'ping', number: 1, flags: 13 }),
      encodeRouting(presenceOf(ben), { kind: 'find', key: agentKey(ben.agent), flags: 113 }),
      encodeRouting(presenceOf(ben), { kind: 'answer', number: 1, flags: 1, contacts, records }),
    ]
  },
  decode: (input) =>
    sentFor(input, (parts) => {
      const member = new BoundedMembership({
        ...parts,
        learn: () => {},
        mode: () => 'auto',
        isTranslated: () => false,
        topicPeers: () => [],
      })
      member.start()
      // The answer among the samples belongs to this request.
      member.doubt(ben.agent)
      return member
    }),
}

const revocations: FuzzTarget = {
  name: 'mesh-revocations',
  bounds: boundsWith({ inputBytesMax: 4 * kib, outputBytesMax: 8 * kib }),
  samples: () => [1, 2, 3].map((kind) => Uint8Array.of(kind, ...new Uint8Array(16).fill(kind))),
  decode: (input) => {
    let sentBytes = 0
    const spread = new RevocationSpread({
      clock: new VirtualClock(nowMs),
      neighbours: () => [ben.agent],
      lists: () => [],
      take: () => {},
      send: (_to, message) => {
        sentBytes += message.length
      },
    })
    spread.receive(ben.agent, input)
    spread.close()
    return sentBytes
  },
}

export const meshTargets: readonly FuzzTarget[] = [
  presence,
  accusations,
  view,
  membership,
  gossip,
  routing,
  revocations,
]
