// The state of the page, and everything that changes it. Each change draws the page again.

import { type Address, currentAddress } from './address.ts'
import { call, type News, SignedOut } from './agent.ts'
import { errorText } from './words.ts'

export interface State {
  address: Address
  /** The latest value of each part. */
  news: News
  /** The clock of the agent minus that of this browser. */
  skewMs: number
  connection: 'opening' | 'open' | 'lost' | 'signed-out'
  /** When the agent was last heard, by its clock. */
  heardMs: number
  /** The address to which `news.page` belongs, which may still be the one before. */
  pageAddress: string
  /** What the last action has done, for a while. */
  notice: string
  /** Why an action has failed, by what it was about. */
  readonly faults: Map<string, string>
  /** The actions that are being sent. */
  readonly busy: Set<string>
  /** Half-typed texts, which outlast a visit to another view. */
  readonly drafts: Map<string, string>
  /** What the person has just decided, until the agent leaves it out. */
  readonly settled: Set<string>
  /** The selected rows of the page. */
  readonly selected: Set<string>
  /** The latest metrics, while a view shows them. */
  samples: readonly { readonly atMs: number; readonly metrics: NonNullable<News['metrics']> }[]
}

export const state: State = {
  address: currentAddress(),
  news: {},
  skewMs: 0,
  connection: 'opening',
  heardMs: 0,
  pageAddress: currentAddress().text,
  notice: '',
  faults: new Map(),
  busy: new Set(),
  drafts: new Map(),
  settled: new Set(),
  selected: new Set(),
  samples: [],
}

const samplesMax = 150
const noticeMs = 15_000
const waitingMs = 2000
const unconfirmed = 'The agent has not confirmed this yet.'

let draw = (): void => {}
let isDrawing = false
let noticeTimer: ReturnType<typeof setTimeout> | undefined

export function drawWith(drawPage: () => void): void {
  draw = drawPage
}

/** Draws with the next frame. A page in the background waits until it is seen. */
export function changed(): void {
  if (isDrawing) return
  isDrawing = true
  requestAnimationFrame(() => {
    isDrawing = false
    draw()
  })
}

/** By the clock of the agent. It stands still while that is lost, so that nothing seems to go on. */
export function nowMs(): number {
  return state.connection === 'lost' ? state.heardMs : Date.now() + state.skewMs
}

export function take({ nowMs: atMs, ...parts }: News): void {
  if (atMs !== undefined) state.skewMs = atMs - Date.now()
  state.connection = 'open'
  state.heardMs = nowMs()
  state.news = { ...state.news, ...parts }
  if (parts.page !== undefined) state.pageAddress = state.address.text
  const { metrics, askers } = parts
  if (metrics) state.samples = [...state.samples, { atMs: nowMs(), metrics }].slice(-samplesMax)
  for (const id of askers ? state.settled : [])
    if (!askers?.some((one) => one.id === id)) state.settled.delete(id)
  changed()
}

export function needCount(): number {
  const { askers = [], troubleCount = 0, viewNeedCount = 0 } = state.news
  return askers.filter(({ id }) => !state.settled.has(id)).length + troubleCount + viewNeedCount
}

export function connectionIs(connection: State['connection'], notice = state.notice): void {
  state.connection = connection
  state.notice = notice
  changed()
}

export interface Deed<Value> {
  /** Names the thing on the page, such as a question. */
  readonly about: string
  readonly call: string
  readonly given: object
  readonly notice?: string | ((value: Value) => string)
  /** Hides the question `about` at once. */
  readonly settles?: boolean
  /** The address to which the page goes afterwards. */
  readonly next?: string | undefined
}

/** Calls the agent, and resolves with undefined if that has failed. */
export async function act<Value = null>(
  deed: Deed<Value>,
  report?: (outcome: string) => void,
): Promise<Value | undefined> {
  const { about, notice, next } = deed
  const { address } = state
  if (state.busy.has(about)) return undefined
  state.busy.add(about)
  state.faults.delete(about)
  changed()
  const waiting = setTimeout(() => tell(unconfirmed, Infinity), waitingMs)
  try {
    const value = await call<Value>(deed.call, deed.given)
    if (notice !== undefined) {
      const outcome = typeof notice === 'string' ? notice : notice(value)
      tell(outcome)
      report?.(outcome)
    } else if (state.notice === unconfirmed) tell('')
    if (deed.settles) state.settled.add(about)
    if (next !== undefined && state.address === address) location.replace(next)
    return value
  } catch (error) {
    const message = errorText(error instanceof Error ? error.message : String(error))
    if (error instanceof SignedOut) connectionIs('signed-out', message)
    else {
      state.faults.set(about, message)
      // The thing may have left the page, for the same reason for which this has failed.
      tell(`Failed: ${message}`)
    }
    return undefined
  } finally {
    clearTimeout(waiting)
    state.busy.delete(about)
    changed()
  }
}

export function tell(notice: string, forMs = noticeMs): void {
  state.notice = notice
  changed()
  clearTimeout(noticeTimer)
  if (forMs === Infinity) return
  noticeTimer = setTimeout(() => {
    if (state.connection !== 'signed-out') state.notice = ''
    changed()
  }, forMs)
}
