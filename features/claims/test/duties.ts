// Claims in the suite of duties (spec/duties.md).

import assert from 'node:assert/strict'
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Machine, type Use, until } from '@myelin/fixtures/duties'
import { createAgentForTask } from '@myelin/node'
import { patientMs } from '@myelin/testkit'

const idsOf = (machines: readonly Machine[]) => machines.map(({ id }) => id)

/** Three members end the register, and the new members start its successor from their handovers. */
async function succeed(ending: readonly Machine[], next: readonly Machine[]): Promise<void> {
  const members = idsOf(next)
  const ended = await Promise.all(
    ending.map((one) => one.call('claim-end', { successors: members })),
  )
  const after = ended.map(({ file }) => copied(file))
  await Promise.all(next.map((one) => until(() => one.call('claim-start', { members, after }))))
}

/** As an operator carries it to the other machines. */
function copied(file: string): string {
  const copy = join(file, '../../..', 'handover.json')
  copyFileSync(file, copy)
  return copy
}

const namesAt = async (at: Machine) =>
  (await at.call('claim-list', {})).holdings.map(({ name }) => name)

export const uses: readonly Use[] = [
  {
    title: 'Claims',
    feature: 'claims',
    play: {
      scene: 'four',
      begin: ({ all }) =>
        Promise.all(all.map((one) => one.call('claim-start', { members: idsOf(all) }))),
      work: async (at, name) =>
        assert.ok((await at.call('claim-take', { name, forMs: patientMs(5000) })).isOwn),
      read: namesAt,
    },
    duties: {
      restart: { says: 'Keeps its votes and names.' },
      second: {
        says: 'Commands use the running agent. A program is refused.',
        command: ['claim', 'list'],
        prints: /first/,
        program: async ({ ann }) => {
          await using agent = await createAgentForTask({ home: ann.home })
          await agent.claims.take('second')
        },
        refusal: /another process.*(?:claims|register)|(?:claims|register).*another process/,
      },
      health: { says: 'Shows a lost quorum.', check: 'quorum' },
      backup: { says: 'Leaves out the votes.' },
      restore: {
        says: 'The agent stays out of its register until the members start a successor.',
        outcome: 'starts anew',
        alone: ({ bob, all }) =>
          assert.rejects(bob.call('claim-start', { members: idsOf(all) }), /count as a liar/),
        follow: async ({ bob, all }, printed) => {
          assert.match(
            printed,
            /"myelin claim end MEMBER.* at a quorum.*"myelin claim start MEMBER.* --after FILE.*" here/,
          )
          await succeed(
            all.filter((one) => one !== bob),
            all,
          )
          assert.ok((await namesAt(bob)).includes('later'))
        },
      },
      members: {
        says: 'A successor with other members takes over the names.',
        change: async ({ ann, bob, last }) => {
          await succeed([ann, bob, last], [ann, bob, last])
          assert.ok((await namesAt(last)).includes('first'))
          assert.ok((await last.call('claim-take', { name: 'successor' })).isOwn)
          assert.ok(!(await last.call('claim-take', { name: 'first' })).isOwn)
        },
      },
      removal: {
        says: 'Lists the register, with the way to a successor.',
        lists: 'register',
        hasPart: async ({ ann, last }) =>
          (await ann.call('claim-list', {})).members.some(({ agent }) => agent === last.id),
      },
      end: {
        says: 'Leaves the register, and keeps only its handovers and its name, so that it never votes there again.',
        anew: async ({ ann, bob }) => {
          await bob.call('feature-end', { name: 'claims' })
          const register = { members: idsOf([ann, bob]), name: 'anew' }
          await Promise.all([ann, bob].map((one) => until(() => one.call('claim-start', register))))
          assert.deepEqual(await namesAt(ann), [])
        },
      },
    },
  },
]
