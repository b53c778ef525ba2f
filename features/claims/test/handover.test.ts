// Handovers of which one comes from a member that lies.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemRandom } from '@myelin/base/system'
import { encodeOwner } from '@myelin/consensus'
import { AgentKeys } from '@myelin/identity'
import { DagSigner } from '../../../packages/consensus/src/dag/signer.ts'
import { registerName } from '../src/claim-proof.ts'
import { readSuccession, signHandover } from '../src/handover.ts'
import { hybridChecks, hybridSigner } from '../src/hybrid-keys.ts'

test('a second ML-DSA key of a liar does not void the decisions that it has signed', () => {
  const all = [0, 1, 2, 3].map(() => AgentKeys.generate(systemRandom))
  const [liar, ann, ben, other] = all as [AgentKeys, AgentKeys, AgentKeys, AgentKeys]
  const members = all.map(({ agent }) => agent).sort()
  const name = registerName(members, true)
  const signerOf = (keys: AgentKeys, sign = hybridSigner(keys)) =>
    new DagSigner({ id: keys.agent, name, members, keys: { ...hybridChecks(new Map()), sign } })
  const claim = (key: string, { agent }: AgentKeys) => ({
    key,
    version: 1,
    sequence: 1,
    parents: [],
    value: encodeOwner(agent),
  })
  const vertex = signerOf(ann).vertex(claim('name/build', ann))
  const place = { key: vertex.key, version: 1, round: 0, vertex: signerOf(ann).idOf(vertex) }
  const signatures = [liar, ann, ben].map((one) => signerOf(one).vote({ kind: 'commit', ...place }))
  const granted = { kind: 'decided', decided: { vertex, round: 0, signatures } } as const
  const secondKey = hybridSigner({
    exportSecrets: () => other.exportSecrets(),
    sign: (bytes: Uint8Array) => liar.sign(bytes),
  } as AgentKeys)
  const bait = signerOf(liar, secondKey).vertex(claim('name/bait', liar))
  const head = { members, isPostQuantum: true, lineage: '', inherited: [], successors: members }
  const handovers = [liar, ann, ben].map((one) =>
    signHandover(
      { ...head, by: one.agent },
      [one === liar ? { kind: 'vertex', vertex: bait } : granted],
      hybridSigner(one),
    ),
  )
  const read = readSuccession(handovers, members)
  assert.ok(read.ok)
  assert.equal(read.value.inherited.find(({ key }) => key === 'name/build')?.author, ann.agent)
})
