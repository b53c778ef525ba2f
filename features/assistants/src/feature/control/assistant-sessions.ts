// Which assistant belongs to which session of a coding agent. Such a client starts the MCP server of
// a session and its hooks as separate processes, but both have the client as an ancestor. So a hook
// that names its ancestors speaks for the assistant of its session, and for no other.

import { basename } from 'node:path'
import type { Clock } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Assistant } from '../../assistant.ts'
import { checkoutAround } from '../project/checkout.ts'
import type { AssistantMethods } from './assistant-protocol.ts'
import { HookNotices } from './hook-notices.ts'

type Joined = AssistantMethods['assistant-join']['params']
type NewsWish = AssistantMethods['assistant-news']['params']
type News = AssistantMethods['assistant-news']['result']

interface AssistantSession extends Pick<Joined, 'client' | 'folder' | 'project' | 'process'> {
  readonly assistant: Assistant
  /** Ends the hook that waits for letters in this session. There is one at a time. */
  waiting?: AbortController
  notices?: HookNotices
}

/** By an object that stands for the agent. */
const sessions = new WeakMap<object, Set<AssistantSession>>()

/** The session lasts until the signal aborts. */
export function noteSession(
  agent: object,
  assistant: Assistant,
  { client, folder, project: named, process }: Joined,
  signal: AbortSignal,
): void {
  // Hooks name the folder of their session.
  const project = folder === undefined ? named : basename(folder)
  const all = sessions.get(agent) ?? new Set()
  sessions.set(agent, all)
  const session: AssistantSession = {
    assistant,
    client,
    ...(folder === undefined ? {} : { folder }),
    ...(project === undefined ? {} : { project }),
    ...(process === undefined ? {} : { process }),
  }
  if (signal.aborted) return
  all.add(session)
  signal.addEventListener(
    'abort',
    () => {
      all.delete(session)
      session.notices?.[Symbol.dispose]()
    },
    { once: true },
  )
}

/**
 * The assistant whose client is an ancestor of a process that works in `folder`. One process of a
 * client may run several sessions; then it is the one in that worktree. Where the system tells no
 * ancestors, as on Windows, it is the only one in that worktree.
 */
export function assistantAbove(
  agent: object,
  processes: readonly number[],
  folder: string | undefined,
): AgentId | undefined {
  const topOf = (path: string | undefined) => path && (checkoutAround(path)?.top ?? path)
  const all = [...(sessions.get(agent) ?? [])]
  if (processes.length === 0 && folder !== undefined) {
    const [only, second] = all.filter((one) => topOf(one.folder) === topOf(folder))
    return second === undefined ? only?.assistant.id : undefined
  }
  for (const ancestor of processes) {
    const below = all.filter(({ process }) => process === ancestor)
    const found = below.find((one) => topOf(one.folder) === topOf(folder)) ?? below[0]
    if (found !== undefined) return found.assistant.id
  }
  return undefined
}

/** Returns no address if the session has no assistant, or none yet. */
export async function newsOfSession(
  agent: object,
  wish: NewsWish,
  { signal, clock }: { readonly signal: AbortSignal; readonly clock: Clock },
): Promise<News> {
  const session = findSession([...(sessions.get(agent) ?? [])], wish)
  if (session === undefined) return { letters: [], unread: 0 }
  const { assistant } = session
  const { address } = assistant
  if (wish.isPrompted) await assistant.prompted()
  const { waitMs = 0, hook } = wish
  session.notices ??= new HookNotices(assistant, clock)
  const { notices } = session
  notices.sweep()
  const take = async (until: AbortSignal) => {
    const news = await assistant.wait({ waitMs, signal: until })
    if (hook !== undefined) notices.add(hook, news.letters)
    return { address, ...news }
  }
  if (waitMs === 0) return await take(signal)
  session.waiting?.abort(new Error('a later hook waits instead'))
  const waiting = new AbortController()
  session.waiting = waiting
  try {
    return await take(AbortSignal.any([signal, waiting.signal]))
  } catch (error) {
    if (!waiting.signal.aborted) throw error
    return { address, letters: [], unread: 0, isReplaced: true }
  }
}

export function noteAnnouncement(
  agent: object,
  { hook, isDelivered }: AssistantMethods['assistant-announced']['params'],
): void {
  for (const { notices } of sessions.get(agent) ?? []) notices?.settle(hook, { isDelivered })
}

/** Without ancestors, the session is only certain if there is one such client in the project. */
function findSession(
  all: readonly AssistantSession[],
  { processes, client, project }: NewsWish,
): AssistantSession | undefined {
  const alike = all.filter((one) => one.client === client)
  const isHere = (one: AssistantSession) => one.project === project
  for (const ancestor of processes ?? []) {
    // One process of a client may run several sessions.
    const found = alike.filter((session) => session.process === ancestor)
    if (found.length > 0) return found.find(isHere) ?? found[0]
  }
  const here = processes === undefined ? alike.filter(isHere) : []
  return here.length === 1 ? here[0] : undefined
}
