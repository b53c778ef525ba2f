// Agents for which the user has chosen no folder. They have numbered homes in the user's own data
// folder, beside `host`, the home of the agent that runs in the background. Each home records the
// name of its agent, so that a name keeps its key and its mail in whatever order the agents start.

import { existsSync, readFileSync } from 'node:fs'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { shellWord } from '@myelin/base'
import { renameFile } from '@myelin/base/system'
import { NodeError } from '@myelin/feature'
import { isAgentHome, userFolder } from '@myelin/home'
import { lockBeside } from '@myelin/storage'
import { ipc, ipcAddress, type Listener, TransportError } from '@myelin/transport'
import { socketPath } from '@myelin/transport/socket-path'
import { connectControl } from '../control/control-client.ts'

const agentsMax = 256
const nameFile = 'agent-name'
/** In the home of an agent that a command has created, and that its user has not named. */
const unnamedFile = 'agent-name.unset'
/** Choosing a home takes a few ms, so this is time for all agents to start at once. */
const turn = { attemptsMax: 1500, pauseMs: 20 }

export interface UserHome extends AsyncDisposable {
  readonly path: string
  /** Counted from 1. */
  readonly number: number
  /** True if a home of release 0.1, which recorded no name, or one that a command has created, has just been given this one. */
  readonly isAdopted?: boolean
}

export interface UserAgent {
  readonly path: string
  /** Undefined if its home records none. */
  readonly name: string | undefined
  /** True for the agent that `myelin connect` and `myelin mcp` start. */
  readonly isHost: boolean
}

/**
 * Reserves the home of the agent with this name, or without a name the first free one that no name
 * has taken, until disposed or until this process ends. Throws `NODE_DAEMON_RUNS` if the named agent is running.
 */
export function takeUserHome(name?: string): Promise<UserHome> {
  return reserve(name, false)
}

/** The same, but a new name goes to the agent that a command has created, so that it stays one agent. */
export function takeUserHomeForUp(name?: string): Promise<UserHome> {
  return reserve(name, true)
}

export async function markUnnamed(home: string): Promise<void> {
  await writeFile(join(home, unnamedFile), '', { mode: 0o600 })
}

async function reserve(name: string | undefined, isUp: boolean): Promise<UserHome> {
  using _turn = await takeTurn()
  const own = numbersInUse().find(
    (number) => name !== undefined && nameIn(userHome(number)) === name,
  )
  if (own !== undefined) {
    const home = await take(own)
    if (home !== undefined) return home
    const hint = `choose another name, or stop it with: myelin down --home ${shellWord(userHome(own))}`
    const message = `your agent "${name}" is running already; ${hint}`
    throw new NodeError('NODE_DAEMON_RUNS', message, { kind: 'usage' })
  }
  for (let number = 1; number <= agentsMax; number += 1) {
    const path = userHome(number)
    const wanted = name ?? `agent-${number}`
    const recorded = nameIn(path)
    const isUnnamed = isUp && name !== undefined && existsSync(join(path, unnamedFile))
    if (recorded !== undefined && recorded !== wanted && !isUnnamed) continue
    await using taken = new AsyncDisposableStack()
    const home = taken.use(await take(number))
    if (home === undefined) continue
    const isOld = recorded === undefined && isAgentHome(path)
    // A start without a name leaves an old home to the name under which it used to run.
    if (isUnnamed || (recorded === undefined && (name !== undefined || !isOld)))
      await recordName(path, wanted)
    taken.move()
    return { ...home, isAdopted: isUnnamed || (isOld && name !== undefined) }
  }
  const hint = `delete homes that you do not need in ${agentsFolder()}, or name a folder with --home`
  throw new NodeError('NODE_HOME', `you already have ${agentsMax} agents; ${hint}`, {
    kind: 'usage',
  })
}

/** The numbered agents in their order, and then the one in the background. */
export function userAgents(): readonly UserAgent[] {
  const host = join(agentsFolder(), 'host')
  return [...numbersInUse().map(userHome), host]
    .filter((path) => isAgentHome(path))
    .map((path) => ({ path, name: nameIn(path), isHost: path === host }))
}

/** Returns the first of these homes whose daemon is running, or the first after `behind`, if that is given. */
export async function runningUserHome(behind?: string): Promise<string | undefined> {
  const paths = userAgents().map(({ path }) => path)
  for (const path of paths.slice(behind === undefined ? 0 : paths.indexOf(behind) + 1))
    if (await isRunning(path)) return path
  return undefined
}

/**
 * The name for the agent of a home that was named with `--home`: the given one, which a home in the
 * data folder records, or else the recorded one.
 */
export async function keepUserName(
  home: string,
  given: string | undefined,
): Promise<string | undefined> {
  const path = resolve(home)
  if (dirname(path) !== resolve(agentsFolder())) return given
  if (given === undefined) return nameIn(path)
  // A start that is about to be refused renames nothing.
  const isNew = given !== nameIn(path) || existsSync(join(path, unnamedFile))
  if (isNew && !(await isRunning(path))) await recordName(path, given)
  return given
}

function agentsFolder(): string {
  return join(userFolder(), 'agents')
}

function userHome(number: number): string {
  return join(agentsFolder(), String(number))
}

/** A deleted home leaves a gap. */
function numbersInUse(): number[] {
  if (!existsSync(agentsFolder())) return []
  const numbers = Array.from({ length: agentsMax }, (_, at) => at + 1)
  return numbers.filter((number) => existsSync(userHome(number)))
}

function nameIn(home: string): string | undefined {
  const file = join(home, nameFile)
  return existsSync(file) ? readFileSync(file, 'utf8').replace(/\n$/, '') : undefined
}

async function recordName(home: string, name: string): Promise<void> {
  await mkdir(home, { recursive: true, mode: 0o700 })
  const draft = join(home, `${nameFile}.${process.pid}.tmp`)
  await writeFile(draft, `${name}\n`, { mode: 0o600, flush: true })
  await renameFile(draft, join(home, nameFile))
  await rm(join(home, unnamedFile), { force: true })
}

async function isRunning(home: string): Promise<boolean> {
  try {
    await using _control = await connectControl(home)
    return true
  } catch {
    return false
  }
}

/** One process chooses at a time, so that two starts of one name do not make two agents. */
async function takeTurn(): Promise<Disposable> {
  await mkdir(agentsFolder(), { recursive: true, mode: 0o700 })
  const message = `another process keeps ${agentsFolder()} locked; try again, or name a folder with --home`
  const busy = (cause: unknown) => new NodeError('NODE_HOME', message, { cause })
  for (let attempt = 1; ; attempt += 1) {
    try {
      return lockBeside(agentsFolder(), busy)
    } catch (error) {
      if (!(error instanceof NodeError) || attempt >= turn.attemptsMax) throw error
    }
    await sleep(turn.pauseMs)
  }
}

/** Undefined if the home is in use, also by an agent that was started with `--home`. */
async function take(number: number): Promise<UserHome | undefined> {
  const path = userHome(number)
  await mkdir(path, { recursive: true, mode: 0o700 })
  const claim = (await isRunning(path)) ? undefined : await claimOf(path)
  return claim && { path, number, [Symbol.asyncDispose]: () => claim[Symbol.asyncDispose]() }
}

/** The socket serves as a lock that ends with its process. Undefined if another process holds it. */
async function claimOf(path: string): Promise<Listener | undefined> {
  const address = ipcAddress(socketPath(path, 'taken.sock'))
  try {
    return await ipc({ mode: 0o600 }).listen(address, (stream) => stream.destroy())
  } catch (error) {
    if (error instanceof TransportError && error.code === 'TRANSPORT_IN_USE') return undefined
    throw error
  }
}
