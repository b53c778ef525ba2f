// One call of a hook: asks the agent of the machine for letters that the session does not know of
// yet. Without any, it prints nothing, so that it costs no tokens. It never fails: a hook that did
// would disturb the work of the session.

import { basename } from 'node:path'
import { describeError, sleep } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { type Ancestor, ancestors } from '../client/ancestors.ts'
import type { AssistantsCommandHost } from '../client/command-host.ts'
import { hostHome } from '../client/host-home.ts'
import type { AssistantMethods } from '../control/assistant-protocol.ts'
import {
  type HookAnswer,
  type HookClient,
  type HookDialect,
  type HookEvent,
  type HookInput,
  hookDialects,
} from './hook-dialects.ts'

type NewsWish = AssistantMethods['assistant-news']['params']
type News = AssistantMethods['assistant-news']['result']

export interface HookCall {
  readonly host: AssistantsCommandHost
  readonly event: HookEvent
  readonly client: HookClient
  readonly input: HookInput
  /** The home of the agent, if it is not that of the machine. */
  readonly home: string | undefined
  readonly environment: Readonly<Record<string, string | undefined>>
}

/** A session begins before its MCP server is there, and an agent may be restarted. */
const joiningMs = 3000
const returningMs = 30_000
const lookMs = 100
/** A hook that wakes its session waits this long after the last turn. */
const wakingMs = 24 * 3_600_000
/** At the end of a turn, the hook `stop` comes first. */
const settlingMs = 1000

/** Returns the exit code. `deliver` passes an answer to the client, and tells whether it took it. */
export async function runHook(
  call: HookCall,
  deliver: (answer: HookAnswer) => Promise<boolean>,
): Promise<number> {
  const { host, event, client, home = hostHome(host) } = call
  const dialect: HookDialect = hookDialects[client]
  const answer = await answerTo(call, dialect)
  if (answer === undefined) return 0
  const isDelivered = (await deliver(answer)) && !dialect.unheard?.includes(event)
  const told = { hook: process.pid, isDelivered }
  // At worst, the letters are announced once more.
  await host
    .callAgent<AssistantMethods, 'assistant-announced'>(home, 'assistant-announced', told)
    .catch(() => {})
  return answer.code
}

/** Undefined if there are no new letters. */
async function answerTo(call: HookCall, dialect: HookDialect): Promise<HookAnswer | undefined> {
  const { event, input } = call
  // A subagent reports to its session, and the answer of our own tools names new letters already.
  const isOwnTool = typeof input.tool_name === 'string' && /(?:^|_)myelin[_-]/.test(input.tool_name)
  if (input.agent_id !== undefined || isOwnTool) return undefined
  const above = ancestors()
  const ask = newsOf(call, above)
  if (event === 'wake') return await wake(call, dialect, { above, ask })
  const news = await ask(0, event === 'session-start' ? joiningMs : 0)
  if (news === undefined || news.letters.length === 0) return undefined
  const text = announce(news)
  const answer = event === 'stop' ? dialect.goOn(text) : dialect.add(text, event, input)
  return { code: 0, stdout: JSON.stringify(answer) }
}

interface Session {
  readonly above: readonly Ancestor[] | undefined
  readonly ask: ReturnType<typeof newsOf>
}

async function wake(
  { input, environment }: HookCall,
  dialect: HookDialect,
  { above = [], ask }: Session,
): Promise<HookAnswer | undefined> {
  const patience = dialect.wake?.patience({ environment, above }) ?? 'end'
  if (patience === 'end') return undefined
  if (patience === 'wait') await sleep(systemClock, settlingMs)
  for (;;) {
    const news = await ask(
      patience === 'wait' ? wakingMs : 0,
      patience === 'wait' ? returningMs : 0,
    )
    if (news !== undefined && news.letters.length > 0)
      return dialect.wake?.answer(announce(news), input)
    if (news === undefined || news.isReplaced || patience === 'look') return undefined
    // The session has ended, or the agent is about to. The next call tells.
    await sleep(systemClock, lookMs)
  }
}

/** Asks the agent. Returns undefined if the session has no assistant, also not after `patienceMs`. */
function newsOf(call: HookCall, above: readonly Ancestor[] | undefined) {
  const { host, event, client, input, home = hostHome(host), environment } = call
  const folder = typeof input.cwd === 'string' ? input.cwd : process.cwd()
  const about = {
    ...(above === undefined ? {} : { processes: above.map(({ pid }) => pid) }),
    client,
    project: basename(folder),
    isPrompted: event === 'prompt' && isFromPerson(input),
  }
  const askOnce = (wish: NewsWish) =>
    host.callAgent<AssistantMethods, 'assistant-news'>(home, 'assistant-news', {
      ...wish,
      hook: process.pid,
    })
  return async (waitMs: number, patienceMs: number): Promise<News | undefined> => {
    const wish = waitMs === 0 ? about : { ...about, waitMs }
    let endMs = systemClock.monotonicMs() + patienceMs
    for (;;) {
      const startMs = systemClock.monotonicMs()
      try {
        const news = await askOnce(wish)
        if (news.address !== undefined) return news
      } catch (error) {
        if (environment.MYELIN_DEBUG === '1') process.stderr.write(`${describeError(error)}\n`)
        // An agent that answered until now may come back.
        const nowMs = systemClock.monotonicMs()
        if (nowMs - startMs > joiningMs) endMs = nowMs + patienceMs
      }
      if (systemClock.monotonicMs() >= endMs) return undefined
      await sleep(systemClock, lookMs)
    }
  }
}

/**
 * Clients also report as prompts what wakes a session: notices, which begin with a tag, and texts of
 * this hook. A person who begins with a tag is missed, which only lets a circle of letters end sooner.
 */
function isFromPerson({ prompt }: HookInput): boolean {
  return typeof prompt !== 'string' || !(/^\s*</.test(prompt) || prompt.includes(announcement))
}

const announcement = 'The tool "inbox" of Myelin lists '

/** Facts, not orders: clients warn the model of texts that read like commands. */
function announce({ letters, unread }: News): string {
  const names = letters.map(({ from, isHuman, otherOwner }) => {
    if (otherOwner !== undefined) return `${from} (another owner)`
    return isHuman ? `${from} (a person)` : from
  })
  const senders = [...new Set(names)]
  const count = unread === 1 ? '1 unread letter' : `${unread} unread letters`
  const them = unread === 1 ? 'it' : 'them'
  return `${count}, new from ${senders.join(', ')}. ${announcement}${them}.`
}
