// Commits and proofs that the product would never write.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { keyPackageOf, offer, suiteOf, team, viewOf } from '@myelin/fixtures/groups/liar'
import { type Guest, groupOf } from '@myelin/fixtures/groups/room'
import type { ClientState } from 'ts-mls/clientState.js'
import { createCommit, createGroupInfoWithExternalPubAndRatchetTree } from 'ts-mls/createCommit.js'
import { encodeMlsMessage } from 'ts-mls/message.js'
import type { Proposal } from 'ts-mls/proposal.js'
import { encodeLink, encodeProof } from '../src/branches/link.ts'
import { charterOf, encodeCharter } from '../src/epochs/charter.ts'
import type { Epoch } from '../src/epochs/epoch.ts'
import { judgeSigned, openCommit, type SignedCommit } from '../src/epochs/signed-commit.ts'
import { memoryGroupStore } from '../src/index.ts'
import { encodeFrame } from '../src/messages/frame.ts'
import { GroupRecords } from '../src/storage/group-records.ts'

/** Commits without asking the charter, and under another leaf if one is given. */
async function forge(
  liar: Guest,
  id: string,
  propose: (state: ClientState) => Proposal[],
  leaf?: number,
) {
  const records = new GroupRecords(id, silentLogger)
  const loaded = await records.read(memoryGroupStore(liar.records))
  const { id: epoch, state } = records.loadEpochs(loaded).at(-1) as Epoch
  const suite = suiteOf(liar)
  const privatePath = { ...state.privatePath, leafIndex: leaf ?? state.privatePath.leafIndex }
  const made = await createCommit(
    { state: { ...state, privatePath }, cipherSuite: suite },
    { extraProposals: propose(state), wireAsPublicMessage: true },
  )
  const next =
    leaf === undefined ? made.newState : { ...made.newState, privatePath: state.privatePath }
  const commit = (await openCommit(made.commit, state, suite)) as SignedCommit
  const frame = encodeFrame({
    kind: 'commit',
    group: id,
    epoch,
    body: encodeMlsMessage(made.commit),
  })
  /** The state after it, with any commit as its proof. */
  const infoWith = async (signed: SignedCommit): Promise<Uint8Array> => {
    const proof = encodeProof([encodeLink({ ...state, commit: signed })])
    const groupInfo = await createGroupInfoWithExternalPubAndRatchetTree(next, proof, suite)
    return encodeMlsMessage({ version: 'mls10', wireformat: 'mls_group_info', groupInfo })
  }
  return { state, commit, frame, infoWith }
}

test('a proof counts only if each commit is signed, allowed, and leads to the state', {
  tags: ['slow'],
}, async () => {
  const { room, id, bob, dave } = await team()
  const seize = (state: ClientState): Proposal[] => {
    const extensions = encodeCharter({ ...charterOf(state), admins: [dave.agent] })
    return [{ proposalType: 'group_context_extensions', groupContextExtensions: { extensions } }]
  }
  const [coup, asAdmin] = [await forge(dave, id, seize), await forge(dave, id, seize, 0)]
  const update = await forge(dave, id, () => [])
  const view = viewOf(bob, id)
  const pair = { liar: dave, victim: bob, id }
  const lies = [
    coup.infoWith(coup.commit),
    asAdmin.infoWith(asAdmin.commit),
    coup.infoWith(update.commit),
  ]
  for (const info of await Promise.all(lies))
    assert.equal(await offer(room, pair, info), 'group_state_unproved')
  assert.deepEqual(viewOf(bob, id), view)
  assert.equal(await offer(room, pair, await update.infoWith(update.commit)), 'taken')
})

test('a plain member cannot add a removed agent, or hand its leaf to one', async () => {
  const { room, id, alice, bob, dave, mallory } = await team()
  await groupOf(alice, id).remove(mallory.agent)
  await room.settle()
  await assert.rejects(groupOf(dave, id).invite(mallory.agent), { code: 'GROUP_FORBIDDEN' })
  const keyPackage = await keyPackageOf(mallory)
  const added = await forge(dave, id, () => [{ proposalType: 'add', add: { keyPackage } }])
  assert.deepEqual(await bob.groups.receive(dave.agent, added.frame), {
    ok: false,
    fault: 'group_commit_removed',
  })

  const { state, commit: signed } = await forge(dave, id, () => [])
  const { path } = signed.content.commit
  assert.ok(path && judgeSigned(state, signed).ok)
  const leafNode = { ...path.leafNode, signaturePublicKey: mallory.keys.publicKey }
  const content = { ...signed.content, commit: { proposals: [], path: { ...path, leafNode } } }
  assert.deepEqual(judgeSigned(state, { ...signed, content }), {
    ok: false,
    fault: 'group_commit_forbidden',
  })
})
