// Two owners on three machines without multicast, with the real Claude Code and Codex and a stub model.
// It times the way from empty homes to a letter between their assistants. Then one assistant takes a
// lease, which has to hold against all others, also after every machine has restarted.
//
//   npm run lab -- team     needs Linux and root; ends with 1 if the letter takes more than a minute
//
// Missing coding agents are installed from npm into ~/.cache/myelin-lab/clients.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { Networks, skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import { eventually } from '@myelin/testkit'
import { bundlePrograms } from '../../../scripts/bundle.ts'
import { type Turn, Workplace } from './workplace.ts'

interface Team {
  readonly laptop: Workplace
  readonly server: Workplace
  readonly pc: Workplace
}

const limitS = 60
const clients = { claude: '@anthropic-ai/claude-code', codex: '@openai/codex' }
const letter = 'Please review the parser.'
let startMs = 0

async function main(): Promise<void> {
  const path = pathWithClients()
  const command = join(await bundlePrograms({}), 'main.mjs')
  const folder = mkdtempSync(join(tmpdir(), 'myelin-team-'))
  await using stack = new AsyncDisposableStack()
  stack.defer(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }))
  const networks = stack.use(new Networks('vpn'))
  const open = async (name: string, number: number) => {
    const machine = networks.machine(name, { vpn: `10.44.0.${number}` })
    return stack.use(await Workplace.open(machine, { name, folder, command, path }))
  }
  const team = {
    laptop: await open('laptop', 1),
    server: await open('server', 2),
    pc: await open('pc', 3),
  }
  cloneRepository(folder, team)

  startMs = performance.now()
  await connect(team)
  await Promise.all([
    team.laptop.work('claude', 'shop', write()),
    team.pc.work('codex', 'shop', read()),
  ])
  const letterS = tell("pc: Ben's Codex has read a letter of Anna's Claude Code")
  if (letterS > limitS) process.exitCode = 1

  await haveMet(team)
  assert.match(await team.laptop.work('claude', 'shop', lease('src/**')), /Reserved\./)
  tell('laptop: Claude Code holds src/** in the first worktree')
  await holdsAgainstAll(team)
  for (const place of Object.values(team)) await place.myelin(['down'])
  tell('all machines: the agent has stopped; the next session starts it')
  await holdsAgainstAll(team)
  await haveMet(team)
  tell('all machines: have found each other again')
  await holdsAgainstAll(team)
  console.log(
    `at most two commands on each machine, a letter after ${letterS.toFixed(1)} s, and the lease has held`,
  )
}

async function connect({ laptop, server, pc }: Team): Promise<void> {
  const usual = ['connect', '--yes', 'claude', 'codex', '--json']
  tell('laptop: myelin connect --invite --name anna')
  const anna = JSON.parse(await laptop.myelin([...usual, '--invite', '--name', 'anna']))
  tell('laptop: myelin mesh key')
  const key = await laptop.myelin(['mesh', 'key'])
  tell('server: myelin connect --mesh-key - --peer ADDRESS')
  const address = anna.addresses.find((one: string) => one.startsWith('/ip4/10.'))
  await server.myelin([...usual, '--mesh-key', '-', '--peer', address], key)
  tell('pc: myelin connect --join - --name ben')
  const ben = JSON.parse(
    await pc.myelin([...usual, '--join', '-', '--name', 'ben'], anna.invitation.token),
  )
  assert.deepEqual(ben.colleague, anna.owner)
  tell(`pc: has joined anna, fingerprint ${ben.colleague.fingerprint}`)
}

/** Every machine has a session with both others. */
async function haveMet(team: Team): Promise<void> {
  for (const place of Object.values(team))
    await eventually(async () => {
      const { machines, colleagues } = JSON.parse(await place.myelin(['team', 'list', '--json']))
      const all: { isConnected: boolean }[] = [...machines, ...colleagues[0].machines]
      return all.filter(({ isConnected }) => isConnected).length === 2
    })
}

/** The colleague comes first, so after a restart its machine is the only one that runs. */
async function holdsAgainstAll({ laptop, server, pc }: Team): Promise<void> {
  const rivals = [
    [pc, 'claude', 'shop', join(pc.home, 'shop/src/parser.ts')],
    [server, 'codex', 'store', 'src/parser.ts'],
    [laptop, 'codex', 'shop-fix', 'src/parser.ts'],
  ] as const
  for (const [place, client, folder, path] of rivals) {
    const answer = await place.work(client, folder, lease(path))
    assert.match(answer, /Reserved by others:.*claude-shop@laptop/s)
    tell(`${place.home.split('/').at(-1)}: ${client} in ${folder} does not get src/parser.ts`)
  }
}

function* write(): Turn<void> {
  for (let look = 0; look < 60; look += 1) {
    const to = /codex-[\w-]+@pc/.exec(yield { tool: 'who', input: {} })?.[0]
    if (to !== undefined) return void (yield { tool: 'send', input: { to, text: letter } })
    yield { tool: 'wait', input: { seconds: 1 } }
  }
  throw new Error("Anna's assistant has not seen Ben's")
}

function* read(): Turn<void> {
  for (let look = 0; look < 6; look += 1) {
    const id = /([0-9a-f]{8}) claude-\S+@laptop/.exec(
      yield { tool: 'wait', input: { seconds: 20 } },
    )?.[1]
    if (id === undefined) continue
    const framed = yield { tool: 'read', input: { ids: [id] } }
    return assert.match(framed, new RegExp(`called anna\\).*\\| ${letter}`))
  }
  throw new Error("Ben's assistant has got no letter")
}

function* lease(path: string): Turn<string> {
  return yield { tool: 'lease', input: { path, minutes: 60 } }
}

/** One repository: a clone on each machine, under different names, and a second worktree on the laptop. */
function cloneRepository(folder: string, { laptop, server, pc }: Team): void {
  const origin = join(folder, 'origin')
  const author = ['-c', 'user.name=Test', '-c', 'user.email=test@example.org']
  const git = (cwd: string, ...words: string[]) =>
    execFileSync('git', [...author, ...words], { cwd, stdio: 'pipe' })
  mkdirSync(join(origin, 'src'), { recursive: true })
  writeFileSync(join(origin, 'src/parser.ts'), 'export {}\n')
  git(origin, 'init')
  git(origin, 'add', '.')
  git(origin, 'commit', '--message', 'Begin')
  git(laptop.home, 'clone', origin, 'shop')
  git(join(laptop.home, 'shop'), 'worktree', 'add', '../shop-fix')
  git(server.home, 'clone', origin, 'store')
  git(pc.home, 'clone', origin, 'shop')
}

function pathWithClients(): string {
  const cache = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'myelin-lab/clients')
  const own = [dirname(process.execPath), ...(process.env.PATH ?? '').split(delimiter)]
  const folders = [...own, join(cache, 'node_modules/.bin')]
  const missing = Object.entries(clients)
    .filter(([program]) => !folders.some((one) => existsSync(join(one, program))))
    .map(([, name]) => name)
  if (missing.length > 0) {
    mkdirSync(cache, { recursive: true })
    execFileSync('npm', ['install', '--prefix', cache, ...missing], { stdio: 'inherit' })
  }
  return folders.join(delimiter)
}

/** Returns the seconds since the first command. */
function tell(text: string): number {
  const seconds = (performance.now() - startMs) / 1000
  console.log(`${seconds.toFixed(1).padStart(5)} s  ${text}`)
  return seconds
}

if (skipWithoutNamespaces !== false) console.log(`team: skipped: ${skipWithoutNamespaces}`)
else await main()
