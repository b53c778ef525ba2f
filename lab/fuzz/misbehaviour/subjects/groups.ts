// A group with ann as its admin. The insider is a plain member, and the removed agent was one.

import assert from 'node:assert/strict'
import {
  ByteReader,
  ByteWriter,
  emptyBytes,
  hexDecode,
  hexEncode,
  utf8Decode,
  utf8Encode,
} from '@myelin/base'
import { systemClock as clock, systemRandom } from '@myelin/base/system'
import { Groups, memoryGroupStore } from '@myelin/groups'
import { publicKeyOf } from '@myelin/identity'
import { eventually } from '@myelin/testkit'
import { encodeLineage } from '../../../../features/groups/src/epochs/lineage.ts'
import { decodeFrame, encodeFrame } from '../../../../features/groups/src/messages/frame.ts'
import { ballotTypes } from '../../../../features/groups/src/votes/ballots.ts'
import { jsonText } from '../extremes.ts'
import type { Liar, Scene } from '../scene.ts'
import { answerMs, checkMs, type OpenSubject, type Send, some } from '../subject.ts'

export const openGroups: OpenSubject = async (scene) => {
  const { ann, insider, outsider, removed } = scene.cast
  const { random, twister } = scene
  const anns = await ann.groups.create('team', { suite: 1 })
  const { id } = anns
  const join = async (guest: Liar['agent']) => {
    await anns.invite(guest.id)
    await eventually(async () => (await guest.groups.invitations()).length > 0)
    return await guest.groups.join(id)
  }
  await join(scene.agent)
  const theirs = await join(insider)
  await join(removed)
  await anns.remove(removed.id)
  await anns.amend({ invites: 'admins' })
  const members = [ann.id, insider.id, scene.agent.id].sort()
  const ballot = await anns.ballots.propose('ship?')
  // The insider's own copy takes it for an admin, so it sends changes that it may not make.
  Object.defineProperty(theirs, 'isAdmin', { value: true })
  const say = () =>
    random.pick([
      () => theirs.send(twister.text(), some),
      () => theirs.send(random.pick(innerTypes), utf8Encode(jsonText(twister.value(inner)))),
      () => theirs.ballots.propose(twister.text(), { forMs: twister.number() }),
      () => theirs.ballots.vote(ballot.proposal.id, twister.text()),
      () => theirs.help(scene.agent.id),
    ])()
  const change = () =>
    random.pick([
      () => theirs.amend({ admins: [insider.id] }),
      () => theirs.amend(twister.value({ name: 'team', isOpen: true, removed: [] })),
      () => theirs.remove(random.pick(members)),
      () => theirs.invite(random.pick([removed.id, outsider.id])),
    ])()
  const invite = async ({ agent }: Liar) => {
    if ((await agent.groups.list()).length > 8) return
    const group = await agent.groups.create(random.pick(['team', twister.text()]), { suite: 1 })
    await group.invite(scene.agent.id, { text: twister.text() })
  }
  const offer = await namesake(scene, id)
  let marks = 0
  return {
    generators: [
      { target: 'message group-frame', weight: 1, send: offer },
      { target: 'message group-frame', weight: 3, send: say },
      { target: 'message group-frame', weight: 1, send: change },
      { target: 'message group-frame', weight: 1, send: invite },
    ],
    check: async () => {
      const group = await scene.agent.groups.open('team')
      assert.equal(group.id, id, 'another group has taken the name')
      const mark = `mark ${++marks}`
      let isHeard = false
      group.handle('mark', ({ payload }) => {
        isHeard ||= utf8Decode(payload) === mark
      })
      await anns.send('mark', utf8Encode(mark))
      await eventually(() => isHeard, {
        what: 'the message of a friend in the group',
        withinMs: checkMs,
      })
      const others = group.members.map(({ agent }) => agent).filter((one) => !members.includes(one))
      assert.deepEqual(others, [], 'the group has members that no admin has added')
      assert.deepEqual(group.charter.admins, [ann.id], 'the admins have changed')
    },
  }
}

/**
 * The insider founds another group with the same id. Returns what offers its state to the agent, with
 * a lineage that goes on from one of the true epochs.
 */
async function namesake(scene: Scene, id: string): Promise<Send> {
  const { random, signatures, wiretap, logger } = scene
  const { insider } = scene.cast
  const publicKey = publicKeyOf(insider.id)
  const sign = (message: Uint8Array) => signatures.signAs(publicKey, message) as Uint8Array
  let isNaming = false
  let state: Uint8Array = some
  const groups = await Groups.open({
    self: { agent: insider.id, publicKey, sign },
    store: memoryGroupStore(new Map()),
    clock,
    logger,
    random: {
      fill: (bytes) => {
        if (!isNaming || bytes.length !== 16) return systemRandom.fill(bytes)
        bytes.set(hexDecode(id) as Uint8Array)
        return bytes
      },
    },
    post: async (_to, frame) => {
      const decoded = decodeFrame(frame)
      if (!decoded.ok || decoded.value.kind !== 'state') return
      const reader = new ByteReader(decoded.value.body)
      reader.bytes32(frame.length)
      state = reader.rest()
    },
  })
  scene.opened.defer(() => groups.close())
  isNaming = true
  const group = await groups.create('team', { suite: 1, isOpen: true })
  isNaming = false
  await group.help(scene.agent.id)
  // Other frames soon push the messages of the group out of the samples.
  const message = await eventually(() =>
    wiretap
      .samples('group-frame')
      .map(decodeFrame)
      .flatMap((one) => (one.ok ? one.value : []))
      .findLast((frame) => frame.kind === 'message' && frame.group === id),
  )
  return async () => {
    const invented = hexEncode(random.fill(new Uint8Array(16)))
    const lineage = encodeLineage(
      [message.epoch, invented].map((one) => ({ id: one, rank: emptyBytes })),
    )
    const bodies = { lineage, state: new ByteWriter().bytes32(lineage).put(state).finish() }
    const session = insider.fabric.sessionsByPeer().get(scene.agent.id)
    for (const kind of ['lineage', 'state'] as const) {
      const frame = encodeFrame({ ...message, kind, body: bodies[kind] })
      await wiretap.direct(() => session?.request('group-frame', frame, { timeoutMs: answerMs }))
    }
  }
}

/** The messages that a group reads itself, and the fields that they have. */
const innerTypes = ['group-successor', 'group-alert', ...Object.values(ballotTypes)]
const inner = {
  id: 'a',
  group: 'a',
  question: 'a',
  choices: ['a'],
  choice: 'a',
  level: 'a',
  text: 'a',
  atMs: 1,
}
