// SmolLM2 behind the chat API, on machines that each run one command and have memory for a third of its layers.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Machine } from '@myelin/fixtures/duties/machine'
import { pythonPackage } from '@myelin/fixtures/stages/stand-in'
import { eventually, freePort } from '@myelin/testkit'
import { proxyTo, type Proxy as Wire } from '../../networks/wire.ts'
import { pythonWithTransformers } from '../../trials/science-python.ts'

export const model = 'HuggingFaceTB/SmolLM2-135M-Instruct'
export const lifetimeMs = 30 * 60_000

export interface Message {
  readonly role: string
  readonly content: string
}

export class ServedModel implements AsyncDisposable {
  readonly machines: Machine[] = []
  url = ''
  readonly #python = pythonWithTransformers()
  readonly #opened = new AsyncDisposableStack()
  readonly #wires: Wire[] = []
  readonly #folder: string
  readonly #environment = {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^MYELIN_/.test(name))),
    HF_HOME: process.env.HF_HOME ?? join(homedir(), '.cache/huggingface'),
    PYTHONPATH: pythonPackage,
    PYTHONDONTWRITEBYTECODE: '1',
    OMP_NUM_THREADS: '1',
  }

  constructor(folder: string) {
    this.#folder = folder
  }

  /** Members that reach each other only over wires with this delay in each direction. */
  async connect(names: readonly string[], delayMs = 0): Promise<readonly Machine[]> {
    const addresses: string[] = []
    for (const name of names) {
      const [machine, port] = [this.#opened.use(new Machine(this.#folder, name)), await freePort()]
      Object.assign(machine, { lifetimeMs, environment: this.#environment })
      machine.listen.push(`/ip4/127.0.0.1/tcp/${port}`)
      machine.settings['session.sharedMemory'] = false
      await machine.ok('init', '--name', name)
      await machine.restart()
      this.#wires.push(this.#opened.use(await proxyTo(port, { delayMs })))
      addresses.push(`/ip4/127.0.0.1/tcp/${this.#wires.at(-1)?.port}/p2p/${machine.id}`)
      this.machines.push(machine)
    }
    for (const [at, machine] of this.machines.entries())
      for (const agent of addresses.toSpliced(at, 1))
        await machine.call('trust-add', { agent, roles: ['member'] })
    return this.machines
  }

  /** The words of `myelin stage serve` or `myelin stage chat`. */
  words(command: 'serve' | 'chat', ...more: readonly string[]): string[] {
    const room = ['--weight-memory', '150MB', '--dtype', 'float32', '--python', this.#python]
    return ['stage', command, model, ...room, ...more]
  }

  /** The first machine serves the API. */
  async startChat(...more: readonly string[]): Promise<void> {
    const command = this.#first.start(...this.words('chat', '--port', '0', ...more))
    this.url = /http:\S+/.exec(await command.line(/^chat API at /))?.[0] ?? ''
  }

  get key(): string {
    return readFileSync(join(this.#first.home, 'chat-owner.key'), 'utf8').trim()
  }

  /** Between the machines, in both directions. */
  get bytes(): number {
    return this.#wires.reduce((sum, wire) => sum + wire.bytes, 0)
  }

  async whole(): Promise<void> {
    const isWhole = async () =>
      JSON.parse(await this.#first.ok('stage', 'list', '--json')).models[0]?.missingLayers
        .length === 0
    await eventually(isWhole, { withinMs: 5 * 60_000, everyMs: 3000 })
  }

  post(asked: object, key: string = this.key): Promise<Response> {
    return fetch(`${this.url}/chat/completions`, {
      method: 'POST',
      headers: { authorization: `Bearer ${key}` },
      body: JSON.stringify({ model, temperature: 0, ...asked }),
    })
  }

  async ask(asked: object, key?: string): Promise<{ message: Message; tokens: number }> {
    const response = await this.post(asked, key)
    const answer = Object(await response.json())
    assert.equal(response.status, 200, JSON.stringify(answer))
    return { message: answer.choices[0].message, tokens: answer.usage.completion_tokens }
  }

  /** The greedy answers of the whole model, each with the number of its tokens. */
  async local(questions: readonly string[], tokens: number): Promise<[string, number][]> {
    const script = join(import.meta.dirname, 'whole_model.py')
    return JSON.parse(await this.python(script, model, `${tokens}`, ...questions))
  }

  async python(...words: readonly string[]): Promise<string> {
    const options = { cwd: this.#folder, env: this.#environment, timeout: lifetimeMs }
    return (await promisify(execFile)(this.#python, words, options)).stdout
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#opened.disposeAsync()
  }

  get #first(): Machine {
    return this.machines[0] as Machine
  }
}
