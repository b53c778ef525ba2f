// What two users do with their agents, from the first command to the last.

import assert from 'node:assert/strict'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { finish, type Running, User, until } from './user.ts'

export interface Step {
  readonly shows: string
  /** The step whose results it uses. */
  readonly after?: string
  run(): Promise<void>
}

const [ann, bob] = [new User('Ann'), new User('Bob')]
const running = new Map<User, Running>()

async function up(user: User): Promise<void> {
  running.set(user, await user.up())
}

async function down(user: User): Promise<void> {
  await user.run('down')
  assert.equal(await running.get(user)?.exit, 0)
}

function printedBy(user: User): string {
  return Object.values(running.get(user)?.printed ?? {}).join('\n')
}

function prints(user: User, words: string, expected: RegExp): Promise<void> {
  return until(async () => assert.match(await user.run(...words.split(' ')), expected))
}

export const agentSteps: Readonly<Record<string, Step>> = {
  init: {
    shows: 'two homes, and no claim about who can read the keys',
    async run() {
      const made = await ann.run('init', 'ann', '--listen', '/ip4/127.0.0.1/tcp/4001')
      assert.match(made, /^agent +12D3Koo/)
      assert.doesNotMatch(made, /only by you/)
      await bob.run('init', 'bob', '--listen', '/ip4/127.0.0.1/tcp/4002')
    },
  },
  up: {
    shows: 'a join by a token with CRLF; a second start in one home is refused',
    after: 'init',
    async run() {
      await up(ann)
      assert.match(await ann.fail('up'), /running already/)
      const token = /myelin-join-\S+/.exec(await ann.run('invite', '--role', 'member'))?.[0]
      await finish(bob.start('join', '-', '--role', 'member'), `${token}\r\n`)
      await up(bob)
    },
  },
  send: {
    shows: 'a message with umlauts arrives',
    after: 'up',
    async run() {
      await bob.run('send', 'ann', 'Grüße & 100%')
      await prints(ann, 'inbox', /Grüße & 100%/)
    },
  },
  status: {
    shows: 'the agent answers through its named pipe, in any case of the path',
    after: 'send',
    async run() {
      assert.match(await ann.run('status'), /ann/)
      const home = join(ann.folder, '.myelin').toUpperCase()
      assert.match(await ann.run('peers', '--home', home), /bob/)
    },
  },
  doctor: {
    shows: 'no fault, multicast works, no control characters',
    after: 'up',
    async run() {
      const text = await ann.run('doctor')
      assert.match(text, /^ok +multicast/m)
      assert.doesNotMatch(text, /\\u00|only by you|sudo /)
    },
  },
  mail: {
    shows: 'it waits for an agent that was killed, and outlasts a restart of its sender',
    after: 'send',
    async run() {
      running.get(ann)?.child.kill()
      await running.get(ann)?.exit
      await bob.run('send', 'ann', 'data', 'while away', '--receipt', 'none')
      await down(bob)
      await up(bob)
      await up(ann)
      await prints(ann, 'inbox', /while away/)
    },
  },
  vault: {
    shows: 'shared and written from both sides, under names that Windows forbids for files',
    after: 'send',
    async run() {
      for (const name of ['con', 'Con']) {
        await ann.run('vault', 'create', name)
        await ann.run('vault', 'set', name, 'a:b', `of-${name}`)
      }
      await ann.run('vault', 'share', 'con', 'bob')
      await bob.run('vault', 'join', 'con', '--from', 'ann')
      await prints(bob, 'vault get con a:b', /of-con/)
      await bob.run('vault', 'set', 'con', 'answer', 'of-bob')
      await prints(ann, 'vault get con answer', /of-bob/)
      await prints(ann, 'vault get Con a:b', /of-Con/)
    },
  },
  cluster: {
    shows: 'two members agree on a value, keep it over a restart, and one leaves',
    after: 'send',
    async run() {
      await ann.run('cluster', 'start')
      await bob.run('cluster', 'join', '--from', 'ann')
      await ann.run('cluster', 'add', 'bob')
      await bob.run('cluster', 'put', 'rate', '0.125')
      await down(bob)
      await up(bob)
      await prints(bob, 'cluster get rate', /0\.125/)
      await bob.run('cluster', 'leave')
      await prints(ann, 'cluster get rate', /0\.125/)
    },
  },
  backup: {
    shows: 'taken while the agent runs; the restored agent has its identity and its mail',
    after: 'send',
    async run() {
      const [copy, later] = [join(ann.profile, 'my backup'), new User('Ann later')]
      const idOf = (user: User) => /12D3Koo\w+/.exec(printedBy(user))?.[0]
      const id = idOf(ann)
      assert.ok(id)
      await ann.run('backup', copy)
      await down(ann)
      await later.run('restore', copy)
      await later.run('restore', '--done')
      await up(later)
      assert.equal(idOf(later), id)
      await prints(later, 'inbox', /Grüße/)
      await down(later)
      await up(ann)
    },
  },
  down: {
    shows: 'both agents end in order',
    after: 'up',
    async run() {
      for (const user of [ann, bob]) {
        await down(user)
        assert.match(printedBy(user), /agent-stopped/)
      }
    },
  },
  files: {
    shows: 'names that differ in case stay apart; a file that is open is replaced when it closes',
    async run() {
      const eve = new User('Eve')
      await eve.run('keys', 'generate', 'root')
      assert.match(await eve.fail('keys', 'generate', 'Root'), /takes .*Root.* for .*root/)
      await eve.fail('keys', 'show', 'Root')
      await finish(eve.start('keys', 'remove', 'Root', '--yes')).catch(() => {})
      await eve.run('keys', 'show', 'root')
      const path = join(eve.folder, 'held')
      writeFileSync(path, 'old')
      const { fileStore } = await import('myelin/base/system' as string)
      const held = await open(path)
      setTimeout(() => void held.close(), 500)
      await fileStore(eve.folder).put('held', Buffer.from('new'))
      assert.equal(readFileSync(path, 'utf8'), 'new')
    },
  },
  mesh: {
    shows: 'two agents find each other by multicast',
    async run() {
      const max = new User('Max')
      const agents = [
        await max.up('--mesh', '--name', 'one'),
        await max.up('--mesh', '--name', 'two'),
      ]
      await prints(max, 'peers', /two/)
      await max.run('down', '--all')
      for (const { exit } of agents) assert.equal(await exit, 0)
    },
  },
  swarm: {
    shows: 'two workers train for two rounds, and leave no files',
    async run() {
      const sam = new User('Sam')
      const words = 'swarm --agents 2 --rounds 2 --examples 200 --json'.split(' ')
      assert.equal(JSON.parse(await sam.run(...words)).rounds.length, 2)
      assert.deepEqual(readdirSync(sam.environment.TEMP as string), [])
    },
  },
}
