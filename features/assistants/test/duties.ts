// Assistants in the suite of duties (spec/duties.md).

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { joinRemotely, remoteOwner } from '@myelin/assistants/client'
import { connectControl } from '@myelin/daemon/control'
import { advised, damage, type Machine, type Scene, type Use, until } from '@myelin/fixtures/duties'
import { createAgentForTask } from '@myelin/node'
import { freePort } from '@myelin/testkit'

async function seat(at: Machine, name: string) {
  await using undo = new AsyncDisposableStack()
  const assistant = await joinRemotely(undo.use(await connectControl(at.home)), {
    name,
    client: 'test',
  })
  undo.move()
  return assistant
}

/** A letter to the reader at a machine. */
async function write(from: Machine, to: Machine, text: string): Promise<void> {
  await using reader = await seat(to, 'reader')
  await using writer = await seat(from, 'writer')
  await writer.send({ to: reader.address, text })
}

async function read(at: Machine): Promise<readonly string[]> {
  await using reader = await seat(at, 'reader')
  const { letters } = await reader.inbox({ isAll: true })
  const texts = letters.length === 0 ? [] : await reader.read(letters.map(({ id }) => id))
  return texts.map(({ framed }) => framed.split('| ').at(-1) ?? '')
}

async function accept(at: Machine, other: Machine): Promise<void> {
  await using control = await connectControl(at.home)
  const owner = remoteOwner(control)
  const machine = (await owner.overview()).machines.find(({ agent }) => agent === other.id)
  assert.ok(machine, `${at.name} has no card of ${other.name}`)
  await owner.decide(machine.ownerId, true)
}

async function hasPart({ ann, last }: Scene): Promise<boolean> {
  await using _theirs = await seat(last, 'colleague')
  await using own = await seat(ann, 'colleague')
  return (await own.who()).some(({ address }) => address.includes(`@${last.name}`))
}

export const uses: readonly Use[] = [
  {
    title: 'Assistants',
    feature: 'assistants',
    play: {
      scene: 'four',
      prepare: async ({ all }) => {
        for (const { settings } of all) settings['http.port'] = await freePort()
      },
      begin: ({ ann, bob }) =>
        Promise.all([ann, bob].map((at) => at.call('mcp-token-create', { name: 'remote' }))),
      work: (at, word) => write(at, at, word),
      read,
    },
    duties: {
      restart: { says: 'Keeps the letters.' },
      second: {
        says: 'Commands and clients use the running agent. A program is refused.',
        command: ['mcp', 'token'],
        prints: /remote/,
        program: async ({ ann }) => {
          await using agent = await createAgentForTask({ home: ann.home })
          await agent.assistants.join({ name: 'second', client: 'test' })
        },
        refusal: /assistants.*another process|another process.*assistants/,
      },
      health: {
        says: 'Shows a store that cannot be opened.',
        check: 'open',
        cause: ({ ann }) => damage(join(ann.home, 'assistants.key')),
      },
      backup: { says: 'Saves the letters, the leases and the keys.' },
      restore: {
        says: 'Keeps the saved letters. Tokens are void, and other owners have to be accepted again.',
        outcome: 'goes on',
        alone: async ({ bob }) => assert.deepEqual((await bob.call('mcp-tokens', {})).tokens, []),
        follow: ({ bob }, printed) =>
          bob.ok(...advised(printed, /myelin mcp token/), '--name', 'remote'),
      },
      members: {
        says: 'The assistants of another machine appear when both owners have accepted.',
        change: async (scene) => {
          assert.ok(!(await hasPart(scene)))
          await until(() => accept(scene.ann, scene.last))
          await until(() => accept(scene.last, scene.ann))
          await until(async () => assert.ok(await hasPart(scene)))
        },
      },
      removal: { says: 'Forgets the assistants of the peer.', ends: 'work of assistants', hasPart },
      end: { says: 'Deletes the letters, the leases and the tokens.' },
    },
  },
]
