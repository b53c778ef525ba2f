// An authority that the insider has founded, with the agent and a friend as members. Liars repeat its
// calls with changes, and the insider asks for whatever signature it likes.

import assert from 'node:assert/strict'
import { base64urlEncode } from '@myelin/base'
import {
  charterOf,
  entryFor,
  rootList,
  wordOf,
} from '@myelin/fixtures/certificates/threshold-samples'
import { threshold } from '@myelin/threshold/feature'
import { bytesOf } from '../../../../features/threshold/src/forms.ts'
import { inTheEnd, type OpenSubject } from '../subject.ts'

export const openThreshold: OpenSubject = async (scene) => {
  const { ann, insider } = scene.cast
  const { twister } = scene
  const { charter, authority, request } = charterOf([insider.id, scene.agent.id, ann.id], 3)
  const { founder, member: liar } = await insider.features.open(threshold)
  await inTheEnd('the approval of an authority', async () => {
    for (const agent of [scene.agent, ann])
      await (await agent.features.open(threshold)).member.approvals.approve(authority, charter)
    assert.deepEqual((await founder.propose(authority, request)).waiting, [])
  })
  const publicKey = await founder.generate(charter, 'root-1')
  const list = await rootList(publicKey, [entryFor('revoked')])
  await founder.sign(charter, list)
  const commit = (message: string) =>
    liar.ask(scene.agent.id, { kind: 'commit', round: authority, key: list.key, message })
  const lie = () => commit(base64urlEncode(twister.bytes(bytesOf(list.message))))
  return {
    generators: [{ target: 'message threshold-call', weight: 4, send: lie }],
    check: async () => {
      const { member } = await scene.agent.features.open(threshold)
      const { state } = member.parts.ledger
      assert.equal(state.authority?.id, authority, 'another authority has taken the place')
      assert.deepEqual(state.approvals, {}, 'something was approved without the operator')
      assert.ok(state.revocations.map(wordOf).includes('revoked'), 'a revocation is gone')
      const revoked = state.revocations.map((one) => {
        return { ...one, serialNumber: Buffer.from(one.serialNumber, 'hex') }
      })
      const [whole, empty] = [await rootList(publicKey, revoked), await rootList(publicKey, [])]
      await inTheEnd('the first round of a signature', async () => {
        await assert.rejects(commit(empty.message), { fault: 'revocation_dropped' })
        await commit(whole.message)
      })
    },
  }
}
