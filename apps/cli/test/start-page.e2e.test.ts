// docs/start/getting-started.md as a new user follows it: in an empty folder, with the package and not the
// checkout, each command as it is printed. Two machines that exist only here are in one network.
// After each step, all that runs on either is stopped and started again, and the step must still hold.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join, resolve } from 'node:path'
import { after, test } from 'node:test'
import { type Machine, Networks, skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import { installPackage } from '@myelin/fixtures/package/package-folder'
import { runTool, skipWithoutTool } from '@myelin/testkit'

const root = resolve(import.meta.dirname, '../../..')
const page = readFileSync(join(root, 'docs/start/getting-started.md'), 'utf8')
const folder = mkdtempSync(join(tmpdir(), 'myelin-start-'))
after(() => rmSync(folder, { recursive: true, force: true }))

const controlC = '\x03'

const quoted = (words: string) => `'${words.replaceAll("'", `'\\''`)}'`

/** The blocks of a section, in order. */
function blocksOf(section: string, language: string): string[] {
  const text = page.split(/^## /m).find((one) => one.startsWith(section)) ?? ''
  const blocks = text.matchAll(/^```(\w+)\n(.*?)^```/gms)
  return [...blocks].flatMap(([, name, block]) => (name === language ? (block ?? '').trim() : []))
}

/** What a person has in front of them: a terminal on one of the machines. */
class Desk {
  readonly #machine: Machine
  readonly #environment: Readonly<Record<string, string | undefined>>
  /** The commands that go on, each with the way to stop it. */
  readonly #services = new Map<string, () => Promise<unknown>>()
  readonly place: string
  /** Where npm puts the commands of its global packages. */
  readonly programs: string
  shown = ''

  constructor(machine: Machine, name: string) {
    this.#machine = machine
    this.place = join(folder, name)
    const home = join(folder, `home of ${name}`)
    mkdirSync(home)
    const prefix = join(folder, `prefix-${name}`)
    this.programs = join(prefix, 'bin')
    const path = [this.programs, dirname(process.execPath), process.env.PATH].join(delimiter)
    this.#environment = { PATH: path, HOME: home, TERM: 'dumb', npm_config_prefix: prefix }
  }

  /** Resolves at the end of the command; for one that goes on, when it is ready. */
  async type(command: string): Promise<string> {
    const isService = /^(?:myelin up|node reviewer)/.test(command)
    const words = ['-qefc', command, '/dev/null']
    const how = { cwd: this.place, env: this.#environment }
    const child = this.#machine.steer('script', words, how)
    const ended = once(child, 'exit')
    if (!isService) child.stdin.end()
    else
      this.#services.set(command, () => {
        child.stdin.write(controlC)
        return ended
      })
    let written = ''
    const isReady = Promise.withResolvers<void>()
    child.stdout.on('data', (chunk: Buffer) => {
      written += chunk
      this.shown += chunk
      if (isService && /address|waiting for texts/.test(written)) isReady.resolve()
    })
    child.on('exit', (code) => {
      if (code === 0) isReady.resolve()
      else isReady.reject(new Error(`${quoted(command)} ended with ${code}:\n${written}`))
    })
    await isReady.promise
    return written
  }

  /** Stops what runs, clears the screen, and types the same commands again. */
  async restart(): Promise<void> {
    for (const stop of this.#services.values()) await stop()
    this.shown = ''
    for (const command of [...this.#services.keys()]) await this.type(command)
  }

  async see(text: string): Promise<void> {
    const endMs = Date.now() + 20_000
    while (!this.shown.includes(text)) {
      assert.ok(Date.now() < endMs, `${quoted(text)} never appeared:\n${this.shown}`)
      await new Promise((later) => setTimeout(later, 50))
    }
  }
}

test('the page for beginners works as it is printed', {
  tags: ['slow'],
  skip: skipWithoutNamespaces || (!existsSync('/usr/bin/script') && 'script is not installed'),
  timeout: 600_000,
}, async (t) => {
  const first = join(folder, 'first')
  mkdirSync(first)
  const [install = '', putOnPath = ''] = blocksOf('Install', 'sh')
  const installed = await installPackage(first, install)
  if (installed !== undefined) return t.skip(installed)
  cpSync(first, join(folder, 'second'), { recursive: true, verbatimSymlinks: true })
  await using lan = new Networks('lan')
  const desk = new Desk(lan.machine('first', { lan: '10.34.1.1' }), 'first')
  const other = new Desk(lan.machine('second', { lan: '10.34.1.2' }), 'second')
  for (const side of [desk, other]) {
    await side.type(putOnPath)
    // The checkout's own command is on the PATH too.
    assert.equal((await side.type('command -v myelin')).trim(), join(side.programs, 'myelin'))
  }
  /** The last line of a section is the one that sends. */
  const holdsAfterRestarts = async (sender: Desk, section: string, text: string) => {
    const send = blocksOf(section, 'sh').join('\n').split('\n').at(-1) ?? ''
    for (const side of [desk, other]) {
      await side.restart()
      desk.shown = ''
      await sender.type(send)
      await desk.see(text)
    }
  }

  await t.test('two agents on one machine', async () => {
    for (const command of blocksOf('Two agents', 'sh')) await desk.type(command)
    for (const line of blocksOf('Two agents', 'text')) await desk.see(line)
    await holdsAfterRestarts(desk, 'Two agents', 'hello bob')
  })

  await t.test('two machines', async () => {
    const [print = '', use = ''] = blocksOf('Two machines', 'sh')
    const key = /myelin-mesh-\S+/.exec(await desk.type(print))?.[0] ?? ''
    for (const command of use.split('\n')) await other.type(command.replace(/myelin-mesh-…/, key))
    await desk.see('hello from here')
    await holdsAfterRestarts(other, 'Two machines', 'hello from here')
  })

  await t.test('an invited agent', async () => {
    const [invite = '', enter = ''] = blocksOf('Invite an agent', 'sh')
    const token = /myelin-join-\S+/.exec(await desk.type(invite))?.[0] ?? ''
    await desk.restart()
    for (const command of enter.split('\n'))
      await other.type(command.replace(/myelin-join-…/, token))
    await desk.see('hello from carol')
    await holdsAfterRestarts(other, 'Invite an agent', 'hello from carol')
    await other.type('myelin up')
    await holdsAfterRestarts(other, 'Invite an agent', 'hello from carol')
  })

  await t.test('programs', async () => {
    for (const [, name = '', code = ''] of page.matchAll(
      /`([\w.]+)`[^`]*:\n\n```\w+\n(.*?)^```/gms,
    ))
      writeFileSync(join(first, name), code)
    for (const command of blocksOf('A program', 'sh')) await desk.type(command)
    for (const line of blocksOf('A program', 'text')) await desk.see(line)
    cpSync(join(first, 'author.mjs'), join(other.place, 'author.mjs'))
    for (const side of [desk, other]) {
      await side.restart()
      assert.match(await side.type('node author.mjs'), /6\S* words/)
    }
  })

  await t.test('a service', async (t) => {
    for (const command of blocksOf('As a service', 'sh')) await desk.type(command)
    const skip = skipWithoutTool('systemd-analyze')
    if (skip) return t.skip(skip)
    const { code, stderr } = await runTool('systemd-analyze', [
      'verify',
      join(first, 'myelin.service'),
    ])
    assert.equal(code, 0, stderr)
  })
})
