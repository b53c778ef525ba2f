// Vaults in the suite of duties (spec/duties.md).

import assert from 'node:assert/strict'
import { join } from 'node:path'
import {
  advised,
  damage,
  filesIn,
  type Machine,
  type Scene,
  type Use,
  until,
} from '@myelin/fixtures/duties'
import { createAgentForTask } from '@myelin/node'

const vault = 'notes'
const rights = ['read', 'write']
/** The MessagePack of `true`. */
const value = true
const read = async (at: Machine) => (await at.call('vault-keys', { vault })).keys

async function share(founder: Machine, member: Machine): Promise<void> {
  await founder.call('vault-permit', { vault, agent: member.id, rights })
  await member.call('vault-join', { vault, from: founder.id })
}

async function hasPart({ ann, last }: Scene): Promise<boolean> {
  const { vaults } = await ann.call('vault-list', {})
  return vaults.some(({ members }) =>
    members.some(({ agent, rules }) => agent === last.id && rules.length > 0),
  )
}

export const uses: readonly Use[] = [
  {
    title: 'Vaults',
    feature: 'vault',
    play: {
      scene: 'four',
      begin: async ({ ann, bob }) => {
        await ann.call('vault-create', { vault })
        await share(ann, bob)
      },
      work: (at, key) => at.call('vault-set', { vault, key, value }),
      read: (at) => read(at),
    },
    duties: {
      restart: { says: 'Keeps its entries.' },
      second: {
        says: 'Commands use the running agent. A program is refused.',
        command: ['vault', 'get', vault],
        prints: /first/,
        program: async ({ ann }) => {
          await using agent = await createAgentForTask({ home: ann.home })
          await agent.vault.open(vault)
        },
        refusal: /vault.*another process/,
      },
      health: {
        says: 'Shows a damaged copy.',
        check: 'damaged',
        cause: ({ ann }) => {
          const file = filesIn(ann.home).find((name) => /^vaults\/.*\.sqlite$/.test(name))
          return damage(join(ann.home, file ?? 'vaults'))
        },
      },
      backup: { says: 'Saves each copy with its key.' },
      restore: {
        says: 'The copy gives its members nothing until it has caught up, or you run `myelin vault resume`.',
        outcome: 'catches up',
        alone: async ({ bob }) => assert.ok(!(await until(() => read(bob))).includes('later')),
        follow: async ({ bob }, printed) => {
          await until(async () => assert.ok((await read(bob)).includes('later')))
          await bob.ok(...advised(printed, /myelin vault resume [0-9a-f]+/))
        },
      },
      members: {
        says: 'A new member gets the earlier entries.',
        change: async ({ ann, last }) => {
          await share(ann, last)
          await until(async () => assert.ok((await read(last)).includes('first')))
        },
      },
      removal: {
        says: 'Revokes the peer in the vaults that this agent has founded.',
        ends: 'vault',
        hasPart,
      },
      end: {
        says: 'Deletes the copies here. The other members keep theirs.',
        anew: ({ ann }) => ann.call('vault-create', { vault }),
      },
    },
  },
]
