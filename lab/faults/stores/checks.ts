// Judges what the agents have written down.

import {
  checkHistory,
  drawHistory,
  type KeyValueCall,
  keyValueStore,
  type Model,
  type Operation,
  type Value,
} from '@myelin/testkit/histories'

/** Keys that never change, and so belong in every list. NATS lists so many through a consumer. */
export const steadyKeys = Array.from({ length: 300 }, (_, i) => `steady/${i}`)

/** A deletion writes null, and `has` is what a list says of one key. */
export type Call = KeyValueCall | { readonly kind: 'has'; readonly key: string }

export interface Seen {
  readonly kind: 'set' | 'delete' | 'reset'
  readonly key: string
  readonly value: string | null
  readonly revision: number
  /** Whether more of the values that follow a reset are to come. */
  readonly isReplayed: boolean
}

export interface Hold {
  readonly client: number
  readonly fence: number
  readonly from: number
  readonly to: number
  readonly isLost: boolean
}

export interface Notes {
  readonly history: Operation<Call, Value>[]
  /** By value: the revision of its write, or undefined if its condition has failed. */
  readonly revisions: Map<string, number | undefined>
  readonly holds: Hold[]
  readonly watchers: Seen[][]
  readonly faults: string[]
  /** How often calls were rejected, by reason. */
  readonly errors: Map<string, number>
  /** All values at the end. */
  readonly final: Map<string, string | null>
}

const model: Model<Value, Call, Value> = {
  initial: null,
  apply: (state, call) =>
    call.kind === 'has' ? { state, answer: state !== null } : keyValueStore.apply(state, call),
  isRead: (call, answer) => call.kind === 'has' || keyValueStore.isRead(call, answer),
  partOf: ({ key }) => key,
  describe: (call) => (call.kind === 'has' ? 'listed' : keyValueStore.describe(call)),
}

export function judge(notes: Notes): { readonly faults: string[]; readonly figures: string[] } {
  const { history, holds, watchers, errors } = notes
  const resets = watchers.flat().filter(({ kind }) => kind === 'reset').length - watchers.length
  const open = history.filter(({ answered }) => answered === undefined).length
  const calls = history.filter(({ call }) => call.kind !== 'has').length
  const changes = watchers.flat().length
  return {
    faults: [
      ...new Set(notes.faults),
      ...faultsOfHistory(history),
      ...watchers.flatMap((seen, i) =>
        faultsOfWatcher(seen, notes).map((f) => `watcher ${i} ${f}`),
      ),
      ...faultsOfLocks(holds),
    ],
    figures: [
      `${calls} reads and writes, ${open} of them with an unknown outcome; ${holds.length} locks`,
      `the watchers have seen ${changes} changes and ${resets} resets`,
      ...[...errors].map(([reason, count]) => `${count} times: ${reason}`),
    ],
  }
}

function faultsOfHistory(history: Notes['history']): readonly string[] {
  return [...Map.groupBy(history, ({ call }) => call.key)].flatMap(([key, operations]) => {
    const judged = checkHistory(model, operations)
    if (judged.verdict === 'linearizable') return []
    if (judged.verdict === 'unknown') return [`${key}: the history is too long to judge`]
    const drawn = drawHistory(model, judged.operations).slice(-30).join('\n')
    return [`${key}: no order explains these answers\n${drawn}`]
  })
}

function faultsOfWatcher(seen: readonly Seen[], { revisions, final }: Notes): readonly string[] {
  const faults: string[] = []
  const state = new Map<string, string | null>()
  const heard = new Map<string, number>()
  const confirmed = [...revisions.values()].filter((one) => one !== undefined).sort((a, b) => a - b)
  let last = 0
  /** Whether every write from `last` on has to come. */
  let isWhole = false
  let wasReplayed = false
  for (const { kind, key, value, revision, isReplayed } of seen) {
    if (kind === 'reset') state.clear()
    else if (value === null) state.delete(key)
    else state.set(key, value)
    if (value !== null) {
      const known = heard.get(value) ?? (revisions.has(value) ? revisions.get(value) : revision)
      if (known === undefined) faults.push(`has seen ${value}, whose condition had failed`)
      else if (known !== revision) faults.push(`has seen ${value} at ${revision} and at ${known}`)
      heard.set(value, revision)
    }
    const isNews: boolean = kind !== 'reset' && !isReplayed && !wasReplayed
    if (isNews && revision <= last) faults.push(`has seen revision ${revision} after ${last}`)
    const missed = isNews && isWhole && confirmed.find((one) => one > last && one < revision)
    if (missed) faults.push(`has missed revision ${missed}`)
    ;[last, isWhole, wasReplayed] = [Math.max(last, revision), isNews, isReplayed]
  }
  const isSame = state.size === final.size && [...final].every(([k, v]) => state.get(k) === v)
  return isSame ? faults : [...faults, 'does not end on the values that get gives']
}

function faultsOfLocks(holds: readonly Hold[]): readonly string[] {
  const kept = holds.filter(({ isLost }) => !isLost).toSorted((a, b) => a.from - b.from)
  const faults = kept.slice(1).flatMap((hold, i) => {
    const before = kept[i] as Hold
    if (hold.from < before.to) return [`fences ${before.fence} and ${hold.fence} were held at once`]
    return hold.fence > before.fence ? [] : [`fence ${hold.fence} came after ${before.fence}`]
  })
  const isShared = new Set(holds.map(({ fence }) => fence)).size < holds.length
  return isShared ? [...faults, 'two agents have got the same fence'] : faults
}
