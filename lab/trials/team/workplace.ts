// A user at one machine of the team: a network namespace without multicast, with a host name and a
// home of its own. Its coding agents reach nothing but the other machines and a stub model.

import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { callAgent } from '@myelin/daemon/control/call'
import { type ModelStub, modelStub, type ToolCall } from '@myelin/fixtures/assistants/model-stub'
import type { Machine } from '@myelin/fixtures/networks/namespaces'

/** What a model does in one turn. Each call gets what the model has heard in answer. */
export type Turn<Result> = Generator<ToolCall, Result, string>

export interface WorkplaceOptions {
  readonly name: string
  readonly folder: string
  /** The bundled command `myelin`. */
  readonly command: string
  /** With the coding agents in it. */
  readonly path: string
}

const modelPort = 8080
const modelUrl = `http://127.0.0.1:${modelPort}`
const againMs = 500
const processMs = 180_000

/** The stub runs outside of the namespace, where only the file system leads. */
const forwarderSource = `
import net from 'node:net'
net.createServer((near) => {
  const far = net.connect(process.argv[1])
  near.on('error', () => far.destroy()).pipe(far.on('error', () => near.destroy())).pipe(near)
}).listen(${modelPort}, '127.0.0.1', () => console.log('ready'))`

const noMulticast = `table inet quiet {
  chain output {
    type filter hook output priority 0
    ip daddr 224.0.0.0/4 drop
    ip6 daddr ff00::/8 drop
  }
}`

const codexSettings = `model = "stub"
model_provider = "stub"
check_for_update_on_startup = false

[model_providers.stub]
name = "stub"
base_url = "${modelUrl}/v1"
wire_api = "responses"
`

const prompts = {
  claude: ['claude', '-p', 'Go on.'],
  codex: ['codex', 'exec', 'Go on.'],
} as const

export class Workplace implements AsyncDisposable {
  readonly home: string
  readonly #machine: Machine
  readonly #options: WorkplaceOptions
  #model: ModelStub | undefined
  #next: (heard: string) => Promise<ToolCall | undefined> = async () => undefined

  private constructor(machine: Machine, options: WorkplaceOptions) {
    this.#machine = machine
    this.#options = options
    this.home = join(options.folder, options.name)
  }

  static async open(machine: Machine, options: WorkplaceOptions): Promise<Workplace> {
    const place = new Workplace(machine, options)
    mkdirSync(join(place.home, '.codex'), { recursive: true })
    writeFileSync(join(place.home, '.codex', 'config.toml'), codexSettings)
    machine.run('nft', ['-f', '-'], noMulticast)
    const socket = join(options.folder, `${options.name}.sock`)
    place.#model = await modelStub(undefined, { socket, call: (heard) => place.#next(heard) })
    const words = ['--input-type=module', '--eval', forwarderSource, '--', socket]
    await once(machine.start(process.execPath, words).stdout as NodeJS.ReadableStream, 'data')
    return place
  }

  /** Resolves with the standard output. */
  myelin(words: readonly string[], input = ''): Promise<string> {
    return this.#run([process.execPath, this.#options.command, ...words], this.home, input)
  }

  /** Runs a coding agent for one prompt, in a folder of the home. */
  async work<Result>(
    client: keyof typeof prompts,
    folder: string,
    turn: Turn<Result>,
  ): Promise<Result> {
    let step: IteratorResult<ToolCall, Result> | undefined
    let fault: unknown
    this.#next = async (heard) => {
      // Clients begin a turn while their MCP servers are still starting.
      if (step?.done === false && /unsupported call|No such tool/.test(heard))
        return await sleep(againMs, step.value)
      try {
        if (step?.done !== true && fault === undefined) step = turn.next(heard)
      } catch (error) {
        fault = error
      }
      return step?.done === false && fault === undefined ? step.value : undefined
    }
    await this.#run(prompts[client], join(this.home, folder))
    if (step?.done === true) return step.value
    throw (
      fault ?? new Error(`${client} at ${this.#options.name} has ended before its turn was over`)
    )
  }

  /** The agent of the machine runs in the background, so it has to be ended apart. */
  async [Symbol.asyncDispose](): Promise<void> {
    const home = join(this.home, '.local/share/myelin/agents/host')
    const status = await callAgent(home, 'status', {}).catch(() => undefined)
    if (status !== undefined) process.kill(status.pid, 'SIGKILL')
    await this.#model?.[Symbol.asyncDispose]()
  }

  async #run(words: readonly string[], cwd: string, input = ''): Promise<string> {
    const { name, path } = this.#options
    const env = {
      PATH: path,
      HOME: this.home,
      ANTHROPIC_BASE_URL: modelUrl,
      ANTHROPIC_API_KEY: 'none',
      CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC: '1',
    }
    const named = ['--uts', 'sh', '-c', `hostname ${name} && exec "$@"`, 'sh', ...words]
    const child = this.#machine.steer('unshare', named, { cwd, env, timeout: processMs })
    child.stdin.on('error', () => {}).end(input)
    const [stdout, stderr, [code]] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, 'exit'),
    ])
    if (code === 0) return stdout
    throw new Error(`${words.slice(0, 3).join(' ')} at ${name} has ended with ${code}:\n${stderr}`)
  }
}
