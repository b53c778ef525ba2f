// Dark domains in the suite of duties (spec/duties.md).

import assert from 'node:assert/strict'
import { utf8Encode } from '@myelin/base'
import { advised, type Machine, type Scene, type Use, until } from '@myelin/fixtures/duties'
import { patientMs } from '@myelin/testkit'

const name = 'shop'
const addresses = new Map<string, string>()

async function domainOf(at: Machine) {
  const [domain] = (await at.call('dark-list', {})).domains
  assert.ok(domain, `${at.name} has no domain`)
  return domain
}

async function call(from: Machine, to: string, word: string): Promise<void> {
  const message = { to, type: 'echo', payload: utf8Encode(word), timeoutMs: patientMs(10_000) }
  assert.deepEqual((await from.call('request', message)).payload, message.payload)
}

/** Invites a caller with the word as its name. Cem then calls as the first caller of this domain. */
async function work(at: Machine, caller: string, { all }: Scene): Promise<void> {
  const { agent, callers } = await domainOf(at)
  if (!callers.includes(caller)) {
    const { address } = await at.call('dark-invite', { name, caller })
    if (!addresses.has(agent)) addresses.set(agent, address)
  }
  await call(all[2] as Machine, addresses.get(agent) ?? '', caller)
}

const create = (at: Machine) => at.call('dark-create', { name, isPrivate: true })

export const uses: readonly Use[] = [
  {
    title: 'Dark domains',
    feature: 'dark',
    play: {
      scene: 'mesh',
      begin: ({ ann, bob }) => Promise.all([ann, bob].map(create)),
      work,
      read: async (at) => (await domainOf(at)).callers,
    },
    duties: {
      restart: { says: 'Keeps its address and its callers.' },
      second: {
        says: 'Commands use the running agent.',
        command: ['dark', 'list'],
        prints: /shop/,
      },
      health: { says: 'Shows a domain that cannot be called.', check: 'domain' },
      backup: { says: 'Saves the home of each domain by the rules for a home.' },
      restore: {
        says: 'Keeps its address. Callers of a private domain are held back until `myelin dark confirm`.',
        outcome: 'goes on',
        alone: ({ bob }) => until(async () => assert.deepEqual((await domainOf(bob)).callers, [])),
        follow: ({ bob }, printed) => bob.ok(...advised(printed, /myelin dark confirm shop(?=")/)),
      },
      members: {
        says: 'Callers are invited and revoked.',
        change: async ({ ann, all }) => {
          const { address } = await ann.call('dark-invite', { name, caller: 'dia' })
          await until(() => call(all[3] as Machine, address, 'invited'))
          await ann.call('dark-revoke', { name, caller: 'dia' })
          await until(() => assert.rejects(call(all[3] as Machine, address, 'revoked')))
        },
      },
      removal: {
        says: 'Revokes the keys that were made for the name or id of the peer. Forgets the address of a called domain.',
        ends: 'dark domain',
        give: ({ ann, last }) => ann.call('dark-invite', { name, caller: last.id }),
        hasPart: async ({ ann, last }) => (await domainOf(ann)).callers.includes(last.id),
      },
      end: { says: 'Deletes all domains with their keys.', anew: ({ ann }) => create(ann) },
    },
  },
]
