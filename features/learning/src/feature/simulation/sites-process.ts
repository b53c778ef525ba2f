// The agents and guards of simulated sites in one process. Its first frame (guard-calls.ts) names the sockets of the
// agents' doors. The guards share the standard input (site-input.ts) and output, so the program calls one at a time.
// The first part for a guard is the words of `myelin learn guard` as JSON. An empty part ends the guard, which an empty
// frame confirms.

import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { concatBytes, utf8Decode } from '@myelin/base'
import { usageError } from '@myelin/command'
import { writeFrame } from '../guard/guard-calls.ts'
import { type GuardHost, type GuardOptions, serveGuardOn } from '../guard/guard-process.ts'
import type { TrainingAgent, TrainingHost } from '../host.ts'
import { orProgramGone } from '../swarm/parent.ts'
import { sitePieces } from './site-input.ts'

interface Sites {
  readonly sites: number
  readonly host: TrainingHost
  readonly guardOptionsOf: (words: readonly string[]) => GuardOptions
}

interface OpenGuard {
  readonly input: Readable
  readonly ended: Promise<void>
}

export async function serveSites(parts: Sites, stop: AbortSignal): Promise<void> {
  const { sites, host } = parts
  using program = orProgramGone(stop)
  const { signal } = program
  // A program that has gone reads nothing, and the folder still has to be removed.
  process.stdout.removeAllListeners('error').on('error', () => {})
  const logger = await host.stderrLogger()
  await using folder = await mkdtempDisposable(join(tmpdir(), 'myelin-sites-'))
  await using resources = new AsyncDisposableStack()
  const agents: TrainingAgent[] = []
  const doors: string[] = []
  for (let site = 0; site < sites; site += 1) {
    if (signal.aborted) return
    const name = `site-${site}`
    const own = logger.child({ site: name })
    // Shared memory would cost each session its own rings.
    const options = { name, logger: own, session: { sharedMemory: false } }
    const agent = resources.use(await host.createAgent(options, { isLocal: true }))
    const door = join(folder.path, `${site}.sock`)
    resources.use(await host.listenForOwner(agent, door, own))
    agents.push(agent)
    doors.push(door)
  }
  if (signal.aborted) return
  signal.addEventListener('abort', () => process.stdin.destroy(), { once: true })
  writeFrame(process.stdout, { doors })
  await serveGuards(parts, agents, signal).catch((error: unknown) => {
    if (!signal.aborted) throw error
  })
}

async function serveGuards(parts: Sites, agents: readonly TrainingAgent[], signal: AbortSignal) {
  const guards = new Map<number, OpenGuard>()
  let words: Uint8Array[] = []
  try {
    for await (const { site, bytes, isLast } of sitePieces(process.stdin)) {
      const [agent, guard] = [agents[site], guards.get(site)]
      if (agent === undefined)
        throw usageError('the input names no site; let myelin.simulation start this command')
      if (bytes.length === 0) {
        guards.delete(site)
        if (guard !== undefined) await endGuard(guard)
        writeFrame(process.stdout, {})
      } else if (guard !== undefined) guard.input.push(bytes)
      else {
        words.push(bytes)
        if (!isLast) continue
        const options = parts.guardOptionsOf(JSON.parse(utf8Decode(concatBytes(...words)) ?? ''))
        guards.set(site, openGuard(options, signingAs(agent, parts.host), signal))
        words = []
      }
    }
  } finally {
    await Promise.all([...guards.values()].map(endGuard))
  }
}

function openGuard(options: GuardOptions, host: GuardHost, signal: AbortSignal): OpenGuard {
  const input = new Readable({ objectMode: true, read: () => {} })
  const ended = serveGuardOn({ input, output: process.stdout, signal }, options, host)
  // The program waits for an answer of this guard, and only the end of the process tells it of a crash.
  ended.catch((error: Error) => process.stdin.destroy(error))
  return { input, ended }
}

async function endGuard({ input, ended }: OpenGuard): Promise<void> {
  input.push(null)
  await ended
}

/** A guard without a home needs only some key, so it borrows that of its site instead of starting a second agent. */
function signingAs({ id, security }: TrainingAgent, host: TrainingHost): GuardHost {
  const borrowed = { id, security, [Symbol.asyncDispose]: async () => {} }
  return {
    stderrLogger: () => host.stderrLogger(),
    createAgent: async (options, use) =>
      options.home === undefined ? borrowed : await host.createAgent(options, use),
  }
}
