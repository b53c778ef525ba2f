// Groups in the suite of duties (spec/duties.md).

import assert from 'node:assert/strict'
import { join } from 'node:path'
import {
  advised,
  damage,
  encoded,
  type Machine,
  type Scene,
  type Use,
  until,
} from '@myelin/fixtures/duties'
import { createAgentForTask } from '@myelin/node'
import { patientMs } from '@myelin/testkit'

const group = 'team'

async function admit(admin: Machine, guest: Machine): Promise<void> {
  await admin.call('group-invite', { group, agent: guest.id })
  await until(() => guest.call('group-accept', { group }))
}

async function begin({ ann, all }: Scene): Promise<void> {
  await ann.call('group-create', { name: group })
  for (const guest of all.slice(1, 3)) await admit(ann, guest)
}

/** Cem has to hear the word. */
async function work(at: Machine, word: string, { all }: Scene): Promise<void> {
  const payload = encoded(word)
  await at.call('group-send', { group, type: 'text', payload })
  for (;;) {
    const heard = await all[2]?.call('group-next', { group, timeoutMs: patientMs(5000) })
    assert.ok(heard?.message, `cem has not heard "${word}"`)
    if (heard.message.payload === payload) return
  }
}

async function hasPart({ ann, last }: Scene): Promise<boolean> {
  const { groups } = await ann.call('group-list', {})
  return groups.some(({ members }) => members.some(({ agent }) => agent === last.id))
}

export const uses: readonly Use[] = [
  {
    title: 'Groups',
    feature: 'groups',
    play: { scene: 'four', begin, work },
    duties: {
      restart: { says: 'Stays a member.' },
      second: {
        says: 'Commands use the running agent. A program is refused.',
        command: ['group', 'list'],
        prints: /team/,
        program: async ({ ann }) => {
          await using agent = await createAgentForTask({ home: ann.home })
          await agent.groups.create('second')
        },
        refusal: /groups.*another process|another process.*groups/,
      },
      health: {
        says: 'Shows a store that cannot be opened.',
        check: 'open',
        cause: ({ ann }) => damage(join(ann.home, 'groups.sqlite')),
      },
      backup: { says: 'Leaves out the keys, because each may encrypt only once.' },
      restore: {
        says: 'The agent is in no group until a member invites it again.',
        outcome: 'starts anew',
        alone: async ({ bob }) => assert.deepEqual((await bob.call('group-list', {})).groups, []),
        follow: async ({ ann, bob }, printed) => {
          await ann.ok(...advised(printed, /myelin group invite \S+ \w+/))
          await until(() => bob.call('group-accept', { group }))
        },
      },
      members: {
        says: 'The others receive the messages of a new member.',
        change: async (scene) => {
          await admit(scene.ann, scene.last)
          await until(() => work(scene.last, 'new here', scene))
        },
      },
      removal: {
        says: 'Removes the peer from the groups in which this agent is an admin.',
        ends: 'group',
        hasPart,
      },
      end: {
        says: 'Leaves all groups. The last admin of a group is refused, and told how to go all the same.',
        refusal: /myelin group forget \w+/,
        anew: async (scene) => {
          assert.deepEqual((await scene.ann.call('group-list', {})).groups, [])
          for (const member of scene.all.slice(1, 3)) await member.call('group-forget', { group })
          await begin(scene)
        },
      },
    },
  },
]
