// Chooses the agent that sends: the one that all commands mean. If that is the recipient, and no home
// was named, another agent of the user's mesh sends. So a first message needs one running agent, not two.

import { setTimeout as delay } from 'node:timers/promises'
import { CliError, type Output, printable } from '@myelin/command'
import type { NodeAgent } from '@myelin/node'
import { runningUserHome } from '@myelin/node'
import { openAgentControl, openCallerControl, openHome } from '../agent/agent-control.ts'
import {
  type AgentRequest,
  type AgentSettings,
  loadAgentSettings,
  withOwnMesh,
} from '../agent/agent-home.ts'
import type { AgentControl } from '../agent/command-calls.ts'
import { createFirstAgent } from '../agent/first-agent.ts'
import { meaningLine } from '../agent/machine-agent.ts'
import { loadMeshSettings } from '../agent/mesh-agent.ts'

/** Agents in one network find each other within a second or two. */
const findingMs = 15_000
/** How long a command waits for others that use the same stopped agent, and between its looks. */
const turnMs = 10_000
const lookMs = 300

export interface Sending {
  readonly request: AgentRequest
  /** A name, an agent id or an address. */
  readonly to: string
  readonly output: Output
  readonly signal: AbortSignal
}

/** Like `loadAgentSettings`. A user who has a mesh but no agent gets one. */
export async function loadSenderSettings(request: AgentRequest): Promise<AgentSettings> {
  await createFirstAgent(request)
  return await loadAgentSettings({ ...request, isQuiet: true })
}

export async function openSenderControl(
  settings: AgentSettings,
  sending: Sending,
): Promise<AgentControl> {
  if (settings.isFound !== true) return await openCallerControl(settings)
  let home = await runningUserHome()
  const stopped = home === undefined ? await openStopped(settings, sending) : undefined
  if (stopped !== undefined) return stopped
  for (; home !== undefined; home = await runningUserHome(home)) {
    const control = await openAgentControl({ ...settings, home })
    const { agent, name } = await control.call('status', {}, sending.signal)
    if (sending.to !== name && sending.to !== agent) {
      sending.output.note(meaningLine(home, name))
      return control
    }
    await control[Symbol.asyncDispose]()
  }
  return await openHome(await loadOther(settings, sending), (agent) => findPeer(agent, sending))
}

/** Undefined if that agent cannot send. Only one process at a time has its mailbox. */
async function openStopped(
  settings: AgentSettings,
  sending: Sending,
): Promise<AgentControl | undefined> {
  const inMesh = await withOwnMesh(settings)
  const { name, discovery } = inMesh.configuration
  // The background agent may be confined to the coding agents of this machine.
  const canSearch = discovery.use.some((way) => way !== 'static' && way !== 'gossip')
  if (!canSearch || name === sending.to) return undefined
  const taken = new Error('another process has the mailbox')
  for (const endMs = performance.now() + turnMs; performance.now() < endMs; )
    try {
      return await openHome(inMesh, async (agent) => {
        if (agent.mail.box.hasFailed) throw taken
        sending.output.note(meaningLine(settings.home, name))
        await findPeer(agent, sending)
      })
    } catch (error) {
      if (error !== taken) throw error
      await delay(lookMs, undefined, { signal: sending.signal })
    }
  sending.output.note(`another command is using the agent ${printable(name)}, so another one sends`)
  return undefined
}

/** The next free unnamed agent of the mesh, other than the one that cannot send. */
async function loadOther({ home }: AgentSettings, { request }: Sending): Promise<AgentSettings> {
  const options = { ...request.options, mesh: true, 'mesh-key': undefined }
  const first = await loadMeshSettings({ ...request, options })
  if (first.home !== home) return first
  await using _claim = first.claim
  return await loadMeshSettings({ ...request, options })
}

/** Resolves when the peer has been found. */
async function findPeer(agent: NodeAgent, { to, output, signal }: Sending): Promise<void> {
  if (to.includes('/p2p/')) return
  const who = printable(to)
  const tooLate = AbortSignal.timeout(findingMs)
  const finding = agent.network.discovery.whenPeer(to, {
    signal: AbortSignal.any([signal, tooLate]),
  })
  await output.waiting(finding, `looking for ${who}`).catch((cause: unknown) => {
    if (!tooLate.aborted || signal.aborted) throw cause
    const mend = 'start it with "myelin up --mesh", or run an agent here that knows its address'
    throw new CliError('CLI_INPUT', `${who} is not in your mesh; ${mend}`, { cause })
  })
}
