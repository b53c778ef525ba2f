// An app with an agent inside, as a process, and an agent of Node.js that it joins.

import assert from 'node:assert/strict'
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { createInterface } from 'node:readline'
import { utf8Decode, utf8Encode } from '@myelin/base'
import { registerBytes } from '@myelin/feature'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually, toolsFolder } from '@myelin/testkit'
import { missingTools } from '../../compliance/compliance.ts'
import { runIn } from '../../compliance/example.ts'

interface Owner {
  after(end: () => unknown): void
}

const root = resolve(import.meta.dirname, '../../..')
/** Compiling QuickJS takes a minute, so tests use the one that was installed. */
const engine = join(toolsFolder(), 'embed', 'quickjs')

export function skipWithoutEngine(...tools: string[]): string | false {
  if (existsSync(join(engine, 'libunicode.o'))) return missingTools(['cc', 'make', ...tools])
  return 'QuickJS is not built; run: npm run install:servers -- --build'
}

/** Builds libmyelin_embed.a from the sources as they are. */
export async function buildLibrary(folder: string): Promise<void> {
  const script = [process.execPath, '--conditions=@myelin/source', 'scripts/embed.ts']
  await runIn(root, [...script, '--into', folder, '--engine', engine])
}

export function newFolder(t: Owner): string {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-app-'))
  t.after(() => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }))
  return folder
}

export interface Desk {
  readonly desk: NodeAgent
  /** The texts that it has got under the type `note`. */
  readonly notes: string[]
}

export async function openDesk(t: Owner, listen = '/ip4/127.0.0.1/tcp/0'): Promise<Desk> {
  const desk = await createAgent({ name: 'desk', listen: [listen] })
  t.after(() => desk.close({ drainMs: 0 }))
  const notes: string[] = []
  for (const type of ['greet', 'note']) registerBytes(desk, type)
  desk.handle('greet', ({ payload }) => utf8Encode(`Welcome, ${utf8Decode(payload as Uint8Array)}`))
  desk.handle('note', ({ payload }) => void notes.push(utf8Decode(payload as Uint8Array) ?? ''))
  return { desk, notes }
}

/** A program that finds no other program, and so no Node.js. */
export class App {
  readonly process: ChildProcessWithoutNullStreams
  readonly lines: string[] = []
  readonly #closed: Promise<unknown[]>
  #errors = ''

  constructor(t: Owner, [program = '', ...words]: readonly string[], cwd: string) {
    this.process = spawn(program, words, { cwd, env: { PATH: join(cwd, 'nothing') } })
    this.#closed = once(this.process, 'close')
    this.process.stdin.on('error', () => {})
    this.process.stderr.on('data', (text) => {
      this.#errors += text
    })
    createInterface({ input: this.process.stdout }).on('line', (line) => this.heard(line))
    t.after(() => this.kill())
  }

  heard = (line: string): void => void this.lines.push(line)

  /** Waits for the next line that it prints. */
  async next(): Promise<string> {
    await eventually(() => this.lines.length > 0 || this.process.exitCode !== null)
    return this.lines.shift() ?? assert.fail(`the app has ended: ${await this.failure()}`)
  }

  /** What it says when it ends by itself. */
  async failure(): Promise<string> {
    assert.notEqual((await this.#closed)[0], 0)
    return this.#errors
  }

  async kill(): Promise<void> {
    this.process.kill('SIGKILL')
    await this.#closed
  }
}

/**
 * The life of an app that behaves as the samples do: it joins, answers, is killed and frozen, and
 * gets its mail each time. Returns the app, which still runs.
 */
export async function liveAsApp(t: Owner, start: (token?: string) => App): Promise<App> {
  const { desk, notes } = await openDesk(t)
  const first = start(await desk.invite())
  const id = (await first.next()) as NodeAgent['id']
  const greet = async () =>
    utf8Decode((await desk.request(id, 'greet', utf8Encode('Åke 🙂'))).payload as Uint8Array)
  const post = (text: string) => desk.mail.send(id, 'note', utf8Encode(text), { receipt: 'read' })
  const isAway = () => desk.peers().length === 0
  assert.equal(await first.next(), 'Welcome, Zoë 🙂')
  assert.equal(await greet(), 'Hello, Åke 🙂')
  await eventually(() => notes.length === 1)
  assert.ok(notes[0]?.includes(desk.id), 'its mail names its peer')

  await first.kill()
  await eventually(isAway)
  const waiting = [post('while you were off'), post('and once more')]
  const second = start()
  assert.equal(await second.next(), id)
  assert.equal(await second.next(), 'note: while you were off')
  assert.equal(await second.next(), 'note: and once more')
  await Promise.all(waiting)

  // One mail is on its way when the system freezes the app, and one is posted after the session is lost.
  second.process.kill('SIGSTOP')
  const frozen = [post('into the frost')]
  await desk.disconnect(id)
  await eventually(isAway)
  frozen.push(post('while you were frozen'))
  second.process.kill('SIGCONT')
  assert.equal(await second.next(), 'note: into the frost')
  assert.equal(await second.next(), 'note: while you were frozen')
  await Promise.all(frozen)
  assert.equal(await greet(), 'Hello, Åke 🙂')
  assert.deepEqual([second.lines, notes.length], [[], 1], 'no mail comes twice')
  return second
}
