// Talks to the agent of this machine. The key of this page stays in the tabs that show it.

import type { NamedParts, PageState, PartName } from '@myelin/dashboard'
import { isPagePart, joinPage } from '@myelin/dashboard/page-parts'
import type { ViewPage } from '@myelin/feature'
import { answerOtherTabs, keyOfOtherTabs } from './other-tabs.ts'

export type News = Partial<PageState & NamedParts> & {
  readonly nowMs?: number
  /** Null if the view has no such page. The agent sends it in parts. */
  readonly page?: ViewPage | null
  /** Why a source of parts cannot be read. */
  readonly [fault: `fault:${string}`]: string | null | undefined
}

export interface Wanted {
  readonly parts: readonly PartName[]
  readonly view?: string
}

const keyName = 'myelin-page-key'
/** The agent sends something every 3 s. One that is frozen, or behind a dead tunnel, closes no connection. */
const silenceMs = 10_000
const callMs = 60_000

export class SignedOut extends Error {}

/** Exchanges the code of a link, `#CODE` or `#CODE/view`, for a key. Throws `SignedOut` if there is neither. */
export async function enter(): Promise<void> {
  const [, code, address = ''] = /^#([^/]+)(.*)$/.exec(location.hash) ?? []
  if (code === undefined) return await enterLikeOtherTabs()
  const response = await fetch('/page/enter', { method: 'POST', body: JSON.stringify({ code }) })
  // The link works once, so it is of no use in the history.
  history.replaceState(null, '', location.pathname + (address && `#${address}`))
  const { key, error } = await response.json()
  if (response.ok) sessionStorage.setItem(keyName, key)
  else await enterLikeOtherTabs()
  if (sessionStorage.getItem(keyName) === null) throw new SignedOut(error)
}

/** Lets a link to this page open in another tab of this browser. */
export function shareKey(): void {
  answerOtherTabs(() => sessionStorage.getItem(keyName))
}

async function enterLikeOtherTabs(): Promise<void> {
  if (sessionStorage.getItem(keyName) !== null) return
  // A tab that has slept may still have the key of an earlier run of the agent.
  const key = await keyOfOtherTabs(async (one) => {
    const headers = { authorization: `Bearer ${one}` }
    return (await fetch('/page/key', { headers }).catch(() => undefined))?.ok === true
  })
  if (key !== undefined) sessionStorage.setItem(keyName, key)
}

export async function call<Value>(name: string, given: object): Promise<Value> {
  const body = JSON.stringify({ call: name, given })
  const doubt = (cause: unknown): never => {
    if (cause instanceof SignedOut) throw cause
    throw new Error(
      'The agent has not confirmed this. Look whether it has happened before you repeat it.',
    )
  }
  const signal = AbortSignal.timeout(callMs)
  const response = await request('/page/call', { method: 'POST', body, signal }).catch(doubt)
  if (response.status === 413) throw new Error('This text is too long.')
  const { value, error } = await response.json().catch(doubt)
  if (!response.ok) throw new Error(error)
  return value
}

/** Calls back with each piece of news until the connection ends or falls silent. */
export async function readNews(
  { parts, view = '' }: Wanted,
  take: (news: News) => void,
  stop: AbortSignal,
): Promise<void> {
  const silence = new AbortController()
  let timer: ReturnType<typeof setTimeout> | undefined
  const heard = (): void => {
    clearTimeout(timer)
    timer = setTimeout(() => silence.abort(), silenceMs)
  }
  heard()
  const query = new URLSearchParams({ parts: parts.join(), view })
  const signal = AbortSignal.any([stop, silence.signal])
  const response = await request(`/page/news?${query}`, { signal })
  if (!response.ok || response.body === null) return
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader()
  let rest = ''
  const join = pageJoiner()
  for (;;) {
    const { done, value } = await reader.read()
    if (done || stop.aborted) return
    heard()
    const lines = (rest + value).split('\n')
    rest = lines.pop() ?? ''
    for (const line of lines) take(join(JSON.parse(line)))
  }
}

/** Puts the page together whenever one of its parts has changed. */
function pageJoiner(): (news: object) => News {
  let known: Record<string, unknown> = {}
  return (news) => {
    const { page: changed, other = [] } = Object.groupBy(Object.entries(news), ([name]) =>
      isPagePart(name) ? 'page' : 'other',
    )
    if (changed === undefined) return news as News
    const all = { ...known, ...Object.fromEntries(changed) }
    const { page, used } = joinPage(all)
    known = Object.fromEntries([...used].map((name) => [name, all[name]]))
    return { ...Object.fromEntries(other), page }
  }
}

async function request(path: string, options: RequestInit): Promise<Response> {
  const key = sessionStorage.getItem(keyName)
  const headers = { authorization: `Bearer ${key ?? ''}` }
  const response = await fetch(path, { ...options, headers })
  if (response.status !== 401) return response
  sessionStorage.removeItem(keyName)
  throw new SignedOut(
    key === null
      ? 'A page stays signed in until its last tab is closed or the agent restarts.'
      : 'The agent has restarted, or it has signed this page out after a long time without use.',
  )
}
