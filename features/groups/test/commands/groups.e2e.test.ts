// Groups between agents in processes of their own, one of which is killed and comes back.

import assert from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { type RunningMyelin, runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { type Control, connectControl } from '@myelin/node'
import { eventually, patientMs, verifies } from '@myelin/testkit'

const root = mkdtempSync(join(tmpdir(), 'myelin-groups-'))
after(() => rmSync(root, { recursive: true }))

class Place implements AsyncDisposable {
  readonly #folder: string
  running: RunningMyelin | undefined
  control: Control | undefined

  constructor(name: string) {
    this.#folder = join(root, name)
    mkdirSync(this.#folder)
  }

  async run(...words: readonly string[]): Promise<Record<string, unknown>> {
    const { code, stdout, stderr } = await runMyelin([...words, '--json'], { cwd: this.#folder })
    assert.equal(code, 0, `${words.join(' ')}: ${stderr}`)
    return JSON.parse(stdout) as Record<string, unknown>
  }

  async up(): Promise<Control> {
    const words = ['up', '--json', '--home', 'home', '--listen', '/ip4/127.0.0.1/tcp/0']
    this.running = startMyelin(words, { cwd: this.#folder })
    await this.running.line(/"event":"ready"/)
    this.control = await connectControl(join(this.#folder, 'home'))
    return this.control
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.control?.[Symbol.asyncDispose]()
    await this.running?.[Symbol.asyncDispose]()
  }
}

const group = 'night'

async function listen(control: Control): Promise<string> {
  const { message } = await control.call('group-next', { group, timeoutMs: patientMs(30_000) })
  return Buffer.from(message?.payload ?? '', 'base64url').toString()
}

test('agents in three processes talk in a group; one is killed and catches up, one is locked out', {
  timeout: patientMs(60_000),
}, async () => {
  verifies('R229')
  await using a = new Place('alice')
  await using b = new Place('bob')
  await using c = new Place('carol')
  const places = [a, b, c]
  await Promise.all(places.map((place) => place.run('init', '--home', 'home')))
  const controls = await Promise.all(places.map((place) => place.up()))
  const [alice, bob, carol] = controls as [Control, Control, Control]
  const ids = await Promise.all(controls.map(async (one) => (await one.call('status', {})).agent))
  for (const [host, guest] of [
    [alice, bob],
    [alice, carol],
    [bob, carol],
  ] as const) {
    const { token } = await host.call('invite', {})
    await guest.call('join', { token })
  }
  await alice.call('group-create', { name: group })
  for (const [guest, id] of [
    [bob, ids[1]],
    [carol, ids[2]],
  ] as const) {
    await alice.call('group-invite', { group, agent: id ?? '' })
    await eventually(async () => (await guest.call('group-list', {})).invitations.length > 0)
    await guest.call('group-accept', { group })
  }
  const members = async () => (await bob.call('group-list', {})).groups[0]?.members.length
  await eventually(async () => (await members()) === 3)

  b.running?.kill('SIGKILL')
  await b.running?.exit
  const payload = (text: string) => Buffer.from(text).toString('base64url')
  await a.run('group', 'send', group, 'while bob is away')
  assert.equal(await listen(carol), 'while bob is away')
  await b.control?.[Symbol.asyncDispose]()
  const again = await b.up()
  assert.equal(await listen(again), 'while bob is away')

  await alice.call('group-remove', { group, agent: ids[2] ?? '' })
  const isOut = async () => (await carol.call('group-list', {})).groups[0]?.isMember === false
  await eventually(isOut)
  await alice.call('group-send', { group, type: 'text', payload: payload('just us') })
  const heard = await b.run('group', 'listen', group, '--count', '1')
  assert.deepEqual([heard.payload, heard.from], ['just us', ids[0]])
  assert.equal((await carol.call('group-list', {})).groups[0]?.unread, 0)

  await a.run('group', 'promote', group, ids[1] ?? '')
  await eventually(async () => (await again.call('group-list', {})).groups[0]?.isAdmin)
  await again.call('group-amend', { group, admins: ids.slice(0, 1) })
  a.running?.kill('SIGKILL')
  const { hasQuorum } = await b.run('group', 'elect', group, ids[1] ?? '')
  const { members: left } = await b.run('group', 'members', group)
  const admins = (left as { agent: string; isAdmin: boolean }[]).map((one) => [
    one.agent,
    one.isAdmin,
  ])
  assert.deepEqual([hasQuorum, admins], [true, [[ids[1], true]]])
})
