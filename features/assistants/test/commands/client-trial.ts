// Tries a real coding agent: sets it up with "myelin connect" and writes to it, after its turn if
// letters can wake it, and otherwise during the turn. The model is a stub, and HOME has to be an empty
// folder. Run it in a network namespace of its own, because clients call home.
//
//   node --conditions=@myelin/source features/assistants/test/commands/client-trial.ts claude

import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { createInterface } from 'node:readline'
import { hostHome } from '@myelin/assistants/client'
import { callAgent } from '@myelin/daemon/control/call'
import { McpProgram } from '@myelin/fixtures/assistants/mcp-program'
import { type ModelStub, modelStub } from '@myelin/fixtures/assistants/model-stub'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import { eventually } from '@myelin/testkit'
import { userFolder } from '../../../../packages/home/src/user-folder.ts'

interface Trial {
  readonly home: string
  readonly project: string
  readonly model: ModelStub
  connect(): void
}

/** Starts a session with one prompt. Resolves when its turn has ended. */
type StartSession = (trial: Trial) => Promise<Disposable>

const sessions: Readonly<Record<string, StartSession>> = {
  claude: startClaude,
  codex: startCodex,
  opencode: startOpencode,
}
/** Coding agents take long to start. */
const starting = { withinMs: 180_000, everyMs: 100 }

async function startClaude({ home, project, model, connect }: Trial): Promise<Disposable> {
  connect()
  const path = join(home, '.claude.json')
  const state = {
    ...(JSON.parse(readFileSync(path, 'utf8')) as object),
    hasCompletedOnboarding: true,
    theme: 'dark',
    customApiKeyResponses: { approved: ['none'], rejected: [] },
    projects: { [project]: { hasTrustDialogAccepted: true } },
  }
  writeFileSync(path, JSON.stringify(state))
  return await inTerminal('claude Hello.', { home, project, variables: claudeVariables(model.url) })
}

function claudeVariables(model: string) {
  return {
    ANTHROPIC_BASE_URL: model,
    ANTHROPIC_API_KEY: 'none',
    CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC: '1',
  }
}

interface TerminalOptions extends Pick<Trial, 'home' | 'project'> {
  readonly variables?: Readonly<Record<string, string>>
}

/** Sessions need a terminal, which tmux provides. Resolves when the model has answered. */
async function inTerminal(
  command: string,
  { home, project, variables = {} }: TerminalOptions,
): Promise<Disposable> {
  const options = { cwd: project, env: { ...process.env, ...variables }, encoding: 'utf8' } as const
  const tmux = (...words: string[]) =>
    execFileSync('tmux', ['-S', join(home, 'tmux'), ...words], options)
  tmux('new-session', '-d', '-x', '150', '-y', '50', command)
  await eventually(() => /^\W*Done\.\W*$/m.test(tmux('capture-pane', '-p')), starting)
  return { [Symbol.dispose]: () => void tmux('kill-server') }
}

async function startCodex({ home, project, model, connect }: Trial): Promise<Disposable> {
  mkdirSync(join(home, '.codex'))
  const settings = `
model = "stub"
model_provider = "stub"
check_for_update_on_startup = false

[model_providers.stub]
name = "stub"
base_url = "${model.url}/v1"
wire_api = "responses"

[projects."${project}"]
trust_level = "trusted"
`
  writeFileSync(join(home, '.codex', 'config.toml'), settings)
  connect()
  // Its hooks were written a moment ago, so nobody had to look at them.
  const command = 'codex --dangerously-bypass-hook-trust Hello.'
  return await inTerminal(command, { home, project })
}

/** Its server runs sessions without a terminal. */
async function startOpencode({ home, project, model, connect }: Trial): Promise<Disposable> {
  const folder = join(home, '.config', 'opencode')
  mkdirSync(folder, { recursive: true })
  const options = { baseURL: `${model.url}/v1`, apiKey: 'none' }
  const provider = { stub: { npm: '@ai-sdk/anthropic', options, models: { stub: {} } } }
  const settings = { model: 'stub/stub', autoupdate: false, provider }
  writeFileSync(join(folder, 'opencode.json'), JSON.stringify(settings))
  standInForPackage(folder)
  connect()
  const client = spawn('opencode', ['serve', '--port', '0'], { cwd: project })
  client.stderr.resume()
  const url = await new Promise<string>((resolve) => {
    createInterface({ input: client.stdout }).on('line', (line) => {
      const address = /listening on (\S+)/.exec(line)?.[1]
      if (address !== undefined) resolve(address)
    })
  })
  const post = async (path: string, body: object) => {
    const headers = { 'content-type': 'application/json' }
    const answer = await fetch(url + path, { method: 'POST', headers, body: JSON.stringify(body) })
    return (await answer.json()) as { readonly id: string }
  }
  const { id } = await post('/session', {})
  await post(`/session/${id}/message`, { parts: [{ type: 'text', text: 'Hello.' }] })
  return { [Symbol.dispose]: () => void client.kill() }
}

/** OpenCode installs the types of its plugins when it starts, and waits for the network. */
function standInForPackage(folder: string): void {
  const name = '@opencode-ai/plugin'
  const version = execFileSync('opencode', ['--version'], { encoding: 'utf8' }).trim()
  const place = join(folder, 'node_modules', name)
  mkdirSync(place, { recursive: true })
  writeFileSync(join(place, 'package.json'), JSON.stringify({ name, version }))
  const dependencies = { [name]: version }
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ dependencies }))
  const packages = { '': { dependencies }, [`node_modules/${name}`]: { version } }
  writeFileSync(join(folder, 'package-lock.json'), JSON.stringify({ lockfileVersion: 3, packages }))
}

const geminiSecurity = { auth: { selectedType: 'gemini-api-key' } }

/** The variables with which clients run one prompt, and their words. */
const singleTurns: Readonly<Record<string, (model: string) => SingleTurn>> = {
  'claude -p': (model) => ({
    words: ['claude', '-p', 'Hello.'],
    variables: claudeVariables(model),
  }),
  copilot: (model) => ({
    words: ['copilot', '-p', 'Hello.', '--allow-all-tools'],
    variables: {
      COPILOT_OFFLINE: 'true',
      COPILOT_MODEL: 'stub',
      COPILOT_PROVIDER_TYPE: 'anthropic',
      COPILOT_PROVIDER_BASE_URL: model,
      COPILOT_PROVIDER_API_KEY: 'none',
    },
  }),
  gemini: (model) => ({
    settings: { path: '.gemini/settings.json', value: { security: geminiSecurity } },
    words: ['gemini', '-p', 'Hello.', '--skip-trust'],
    variables: { GEMINI_API_KEY: 'none', GOOGLE_GEMINI_BASE_URL: model },
  }),
}

interface SingleTurn {
  /** Written before "myelin connect" runs. */
  readonly settings?: { readonly path: string; readonly value: object }
  readonly words: readonly [program: string, ...words: string[]]
  readonly variables: Readonly<Record<string, string>>
}

const myelin = [commandProgram, ...commandWords] as const
const home = process.env.HOME as string
const project = join(home, 'shop')

function connect(client: string): void {
  const words = [...myelin.slice(1), 'connect', '--yes', client]
  execFileSync(myelin[0], words, { stdio: ['ignore', 'ignore', 'inherit'] })
}

/** Writes to the client as another assistant of the machine. */
async function write(client: string): Promise<void> {
  const command = [...myelin, 'mcp', '--client', 'other']
  const environment = process.env as Readonly<Record<string, string>>
  await using other = await McpProgram.start({ command, cwd: project, environment })
  const to = `${client}-shop`
  await eventually(async () => (await other.tool('who')).includes(to), starting)
  await other.tool('send', { to, text: 'The build is red.' })
}

const letterText = /works for [^"]*\\n\| The build is red\./

async function tryWaking(client: string, start: StartSession): Promise<void> {
  await using model = await modelStub()
  using _session = await start({ home, project, model, connect: () => connect(client) })
  await write(client)
  const startMs = performance.now()
  await model.heardText(/unread letter/)
  const wokenMs = performance.now() - startMs
  await model.heardText(letterText)
  console.log(`${client}: a letter woke the session after ${(wokenMs / 1000).toFixed(1)} s`)
}

/** The client ends by itself after the turn. */
async function tryTurn(name: string, turn: (model: string) => SingleTurn): Promise<void> {
  const client = name.split(' ')[0] as string
  await using model = await modelStub(() => write(client))
  const { words, variables, settings } = turn(model.url)
  if (settings !== undefined) {
    const path = join(home, settings.path)
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, JSON.stringify(settings.value))
  }
  connect(client)
  const [program, ...rest] = words
  const options = { cwd: project, env: { ...process.env, ...variables } }
  const child = spawn(program, rest, { ...options, stdio: ['ignore', 'inherit', 'inherit'] })
  const [code] = await once(child, 'exit')
  const isRead = model.heard.some((text) => letterText.test(text))
  if (!isRead) throw new Error(`${name} ended with ${code}, and its model has not read the letter`)
  console.log(`${name}: a letter arrived at the end of a turn`)
}

async function run(client: string): Promise<void> {
  mkdirSync(project)
  const start = sessions[client]
  const turn = singleTurns[client]
  try {
    if (start !== undefined) await tryWaking(client, start)
    else if (turn !== undefined) await tryTurn(client, turn)
    else throw new Error(`there is no trial of ${client}`)
  } finally {
    const { pid } = await callAgent(hostHome({ userFolder }), 'status', {})
    process.kill(pid)
  }
}

if (import.meta.main) await run(process.argv[2] ?? '')
