// Assistants on two machines write to each other while their programs and both agents are killed
// again and again. Fails if a letter is lost, if a model reads one twice without being told, or if one
// counts as read that no model has seen.
//
//   npm run lab -- letters
//     --letters N    10,000 by default
//     --restarts N   200 by default; every fourth one is that of an agent

import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { McpProgram } from '@myelin/fixtures/assistants/mcp-program'
import { commandWords } from '@myelin/fixtures/command/command-words'
import { freePort } from '@myelin/testkit'

const { values } = parseArgs({
  options: {
    letters: { type: 'string', default: '10000' },
    restarts: { type: 'string', default: '200' },
  },
})
const lettersWanted = Number(values.letters)
const restartsWanted = Number(values.restarts)
/** Two assistants may exchange 60 letters before a person has to agree. */
const lettersPerPair = 50
const side = Math.max(1, Math.ceil(Math.sqrt(lettersWanted / lettersPerPair)))
const settleMs = 5 * 60_000

const folder = mkdtempSync(join(tmpdir(), 'myelin-letters-'))
/** Both machines have the same mesh key, and so the same owner. */
const environment = { PATH: process.env.PATH ?? '', HOME: folder, XDG_DATA_HOME: folder }

/** The agent of a machine, which can be killed. */
class Machine {
  readonly home: string
  readonly port: number
  readonly #name: string
  #agent: ChildProcess | undefined
  id = ''

  constructor(name: string, port: number) {
    this.#name = name
    this.port = port
    this.home = join(folder, name)
  }

  async make(): Promise<void> {
    const config = join(folder, `${this.#name}.toml`)
    const child = this.#run([
      'init',
      '--home',
      this.home,
      '--name',
      this.#name,
      '--config',
      config,
      '--json',
    ])
    let output = ''
    for await (const chunk of child.stdout ?? []) output += chunk
    this.id = (JSON.parse(output) as { readonly agent: string }).agent
  }

  async start(other: Machine): Promise<void> {
    const listen = `/ip4/127.0.0.1/tcp/${this.port}`
    const peer = `/ip4/127.0.0.1/tcp/${other.port}/p2p/${other.id}`
    const words = [
      'up',
      '--home',
      this.home,
      '--name',
      this.#name,
      '--listen',
      listen,
      '--peer',
      peer,
    ]
    this.#agent = this.#run([...words, '--set', 'mesh.admission=accept', '--json'])
    const lines: string[] = []
    for await (const line of createInterface({ input: this.#agent.stdout as Readable })) {
      lines.push(line)
      if (line.includes('"ready"')) break
    }
    if (!lines.at(-1)?.includes('"ready"')) throw new Error(`an agent ended: ${lines.join()}`)
    this.#agent.stdout?.resume()
  }

  async kill(): Promise<void> {
    const agent = this.#agent
    if (agent === undefined || agent.exitCode !== null) return
    const gone = new Promise((resolve) => agent.once('exit', resolve))
    agent.kill('SIGKILL')
    await gone
  }

  #run(words: readonly string[]): ChildProcess {
    const child = spawn(process.execPath, [...commandWords, ...words], {
      cwd: folder,
      env: environment,
      stdio: ['ignore', 'pipe', 2],
    })
    children.add(child)
    return child
  }
}

const children = new Set<ChildProcess>()
process.on('exit', () => {
  for (const child of children) child.kill('SIGKILL')
  rmSync(folder, { recursive: true, force: true })
})

/** A program whose model remembers what it has read, also after the program was killed. */
class Assistant {
  readonly name: string
  readonly #machine: Machine
  #program: Promise<McpProgram>

  constructor(name: string, machine: Machine) {
    this.name = name
    this.#machine = machine
    this.#program = this.#start()
  }

  async call(tool: string, given: object): Promise<string> {
    const { text, isError } = await (await this.#program).call(tool, given)
    if (isError) throw new Error(text)
    return text
  }

  async restart(): Promise<void> {
    await (await this.#program).kill()
    this.#program = this.#start()
    await this.#program
  }

  #start(): Promise<McpProgram> {
    const words = ['--home', this.#machine.home, '--client', 'test', '--name', this.name]
    return McpProgram.start({ words, cwd: folder, environment })
  }
}

/** What was certainly sent, what may have been sent, and what models have read. */
const sent = new Set<string>()
const unsure = new Set<string>()
const seen = new Set<string>()
const repeated: string[] = []
let noted = 0
let isOver = false
let restarts = 0
const total = side * side * lettersPerPair

async function write(from: Assistant, recipients: readonly Assistant[]): Promise<void> {
  for (let number = 0; number < lettersPerPair; number += 1) {
    for (const { name } of recipients) {
      // Letters flow as long as there are restarts.
      while (sent.size > (total * (restarts + 5)) / restartsWanted) await sleep(20)
      for (let attempt = 0; ; attempt += 1) {
        const text = `${from.name} to ${name}: ${number}.${attempt}`
        try {
          await from.call('send', { to: `${name}@right`, text })
          sent.add(text)
          break
        } catch {
          // The program was killed before it could say whether the letter had left.
          unsure.add(text)
          await sleep(50)
        }
      }
    }
  }
}

async function read(reader: Assistant): Promise<void> {
  while (!isOver) {
    try {
      await reader.call('wait', { seconds: 5 })
      const listed = await reader.call('inbox', {})
      const ids = [...listed.matchAll(/^([0-9a-f]{8}) /gm)].map(([, id]) => id as string)
      if (ids.length > 0) take(await reader.call('read', { ids }))
    } catch {
      await sleep(50)
    }
  }
}

function take(letters: string): void {
  for (const letter of letters.split(/^(?=Letter )/m)) {
    const text = /^\| (.*)$/m.exec(letter)?.[1] ?? ''
    const isNoted = letter.includes('was handed over before')
    if (isNoted) noted += 1
    else if (seen.has(text)) repeated.push(text)
    seen.add(text)
  }
}

const startMs = performance.now()
const left = new Machine('left', await freePort())
const right = new Machine('right', await freePort())
await left.make()
await right.make()
await left.start(right)
await right.start(left)
const names = Array.from({ length: side }, (_, i) => i)
const writers = names.map((i) => new Assistant(`writer-${i}`, left))
const readers = names.map((i) => new Assistant(`reader-${i}`, right))
const last = readers.at(-1) as Assistant
while (!(await (writers[0] as Assistant).call('who', {})).includes(`${last.name}@right`))
  await sleep(100)
console.log(`${side} writers, ${side} readers, ${total} letters`)

const reading = readers.map(read)
let isWriting = true
const writing = Promise.all(writers.map((writer) => write(writer, readers))).then(() => {
  isWriting = false
})
const programs = [...writers, ...readers]
for (; restarts < restartsWanted; restarts += 1) {
  if (restarts % 4 === 3) {
    const [machine, other] = restarts % 8 === 3 ? [left, right] : [right, left]
    await machine.kill()
    await machine.start(other)
  } else await programs[Math.floor(Math.random() * programs.length)]?.restart()
  if (restarts % 20 === 19)
    console.log(
      `${restarts + 1} restarts, ${sent.size} sent, ${seen.size} read${isWriting ? '' : ', all written'}`,
    )
}
await writing
const isRead = () => [...sent].every((text) => seen.has(text))
const endMs = performance.now() + settleMs
while (!isRead() && performance.now() < endMs) await sleep(500)
isOver = true
await Promise.all(reading)

const lost = [...sent].filter((text) => !seen.has(text))
const invented = [...seen].filter((text) => !sent.has(text) && !unsure.has(text))
const seconds = Math.round((performance.now() - startMs) / 1000)
console.log(`${sent.size} letters in ${seconds} s with ${restarts} restarts`)
console.log(
  `lost: ${lost.length}, read twice without a note: ${repeated.length}, with one: ${noted}`,
)
for (const text of [...lost, ...repeated, ...invented].slice(0, 10)) console.error(text)
process.exit(lost.length + repeated.length + invented.length > 0 ? 1 : 0)
