// Histories of `agent.claims`, and their model: a name has one owner, and a budget is never overspent. Answers that
// change nothing may be a moment old.

import { verifyClaim } from '@myelin/claims'
import type { SeededRandom } from '@myelin/testkit'
import { Orders, type Rule } from './orders.ts'
import { demand, type Outcome, type Play } from './play.ts'
import {
  bytesOf,
  drawNeighbours,
  drawSample,
  either,
  type Fate,
  fingerprint,
  refused,
  type Samples,
  sampleOf,
  scribble,
  taken,
  texts,
  worstOf,
} from './samples.ts'
import { drawWait, type Player, type Step, type Subject, weighted, withFaults } from './steps.ts'

const members = 3
/** How old the reason may be for which a claim is declined, in ms. */
const momentMs = 20

export interface ClaimStep extends Step {
  readonly do: 'take' | 'release' | 'fund' | 'spend' | 'decide'
  readonly name: string
  readonly amount: string
  readonly note: string
}

interface Budget {
  readonly owner: string
  readonly total: number
  readonly spent: number
  readonly note: string
}

/** Owners, budgets and decided values, by kind and name. */
type State = Readonly<Record<string, string | Budget | undefined>>

/** A name gets a tag of 6 bytes. */
const names: Samples<string> = {
  ...texts,
  atLimit: taken('é'.repeat(121)),
  overLimit: refused(`${'é'.repeat(122)}a`),
}
const amounts: Samples<number> = {
  one: { ...taken(1), weight: 16 },
  six: { ...taken(6), weight: 8 },
  ten: { ...taken(10), weight: 8 },
  largest: taken(Number.MAX_SAFE_INTEGER),
  zero: either(0),
  negative: refused(-1),
  fraction: refused(1.5),
  unsafe: refused(2 ** 53),
  nan: refused(Number.NaN),
  text: refused('5' as never),
}
const notes: Samples<string> = {
  ...texts,
  empty: { ...taken(''), weight: 30 },
  atLimit: taken('a'.repeat(255)),
  overLimit: refused('é'.repeat(128)),
}

export const claims: Subject<ClaimStep> = {
  agents: members,
  draw: (random) => withFaults(random, drawSteps(random), { agents: members, share: 0.25 }),
  found: async ({ agents }) => {
    await Promise.all(agents.map(({ claims }) => claims.start(agents.map(({ id }) => id))))
  },
  begin: async (play) => new ClaimsPlayer(play),
}

function drawSteps(random: SeededRandom): ClaimStep[] {
  const drawn = drawNeighbours(random, names, 2)
  const weights = random.chance(0.5)
    ? { take: 5, release: 3, fund: 0, spend: 0, decide: 1 }
    : { take: 0, release: 0, fund: 2, spend: 4, decide: 0 }
  return Array.from({ length: random.between(4, 12) }, (_, i) => ({
    do: i === 0 && weights.fund > 0 ? 'fund' : weighted(random, weights),
    at: random.between(0, members - 1),
    name: drawn[i === 0 || random.chance(0.8) ? 0 : 1] as string,
    amount: drawSample(random, amounts),
    note: drawSample(random, notes),
    waitMs: drawWait(random),
  }))
}

class ClaimsPlayer implements Player<ClaimStep> {
  readonly #play: Play
  readonly #orders = new Orders<State>({})
  readonly #tag: string
  #marks = 0

  constructor(play: Play) {
    this.#play = play
    this.#tag = play.tag.padStart(6, '#')
  }

  async play(step: ClaimStep): Promise<void> {
    const { fate, value } = sampleOf(names, step.name)
    await this[step.do](step, step.name === 'empty' ? '' : value + this.#tag, fate)
  }

  async take({ at }: ClaimStep, name: string, fate: Fate): Promise<void> {
    const { claims, id } = this.#play.world.at(at)
    const key = keyOf('name', name)
    const outcome = await this.#play.call({ at, what: `take ${fingerprint(name)}`, fate }, () =>
      claims.take(name),
    )
    if (outcome.is === 'refused') return
    if (outcome.is === 'done' && outcome.value !== id)
      return this.#read(outcome, (state) => state[key] === outcome.value, momentMs)
    this.#orders.add(outcome, (state) =>
      (state[key] ?? id) === id ? { ...state, [key]: id } : undefined,
    )
  }

  async release({ at }: ClaimStep, name: string, fate: Fate): Promise<void> {
    const { claims, id } = this.#play.world.at(at)
    const key = keyOf('name', name)
    const call = { at, what: `release ${fingerprint(name)}`, fate: worstOf(fate, 'either') }
    const outcome = await this.#play.call(call, () => claims.release(name))
    if (outcome.is === 'refused')
      return this.#read(outcome, (state) => fate !== 'taken' || (state[key] ?? id) !== id)
    // It also resolves if the name was free a moment ago, and another agent has it by now.
    this.#orders.add(outcome, (state) =>
      state[key] === id ? { ...state, [key]: undefined } : state,
    )
    if (outcome.is === 'done') this.#read(outcome, (state) => state[key] === undefined)
  }

  async fund(step: ClaimStep, name: string, nameFate: Fate): Promise<void> {
    const { claims, id } = this.#play.world.at(step.at)
    const { value: total, fate: totalFate } = sampleOf(amounts, step.amount)
    const [key, fate] = [keyOf('budget', name), worstOf(nameFate, totalFate)]
    const call = {
      at: step.at,
      what: `fund ${fingerprint(name)} ${fingerprint(total)}`,
      fate: worstOf(fate, 'either'),
    }
    const outcome = await this.#play.call(call, () => claims.fund(name, total))
    const rule: Rule<State> = (state) => {
      const budget = (state[key] as Budget | undefined) ?? { owner: id, total, spent: 0, note: '' }
      if (budget.owner !== id || total < budget.spent) return undefined
      return { ...state, [key]: budget.total === total ? budget : { ...budget, total, note: '' } }
    }
    if (outcome.is === 'refused')
      return this.#read(outcome, (state) => fate !== 'taken' || !rule(state))
    if (fate !== 'refused') this.#orders.add(outcome, rule)
    if (outcome.is === 'done') this.#read(outcome, (state) => isBudget(state[key], outcome.value))
  }

  async spend(step: ClaimStep, name: string, nameFate: Fate): Promise<void> {
    const { claims } = this.#play.world.at(step.at)
    const [amount, note] = [sampleOf(amounts, step.amount), sampleOf(notes, step.note)]
    const [key, fate] = [keyOf('budget', name), worstOf(nameFate, amount.fate, note.fate)]
    const what = `spend ${[name, amount.value, note.value].map(fingerprint).join(' ')}`
    const call = { at: step.at, what, fate: worstOf(fate, 'either') }
    const outcome = await this.#play.call(call, () =>
      claims.spend(name, amount.value, { note: note.value }),
    )
    if (outcome.is === 'refused')
      return this.#read(outcome, (state) => fate !== 'taken' || !state[key], momentMs)
    if (outcome.is === 'done' && !outcome.value.isSpent) {
      const { total, spent } = outcome.value
      demand(total - spent < amount.value, 'spend declines although enough is left', outcome.value)
      return this.#read(outcome, (state) => isBudget(state[key], outcome.value), momentMs)
    }
    this.#orders.add(outcome, (state) => {
      const budget = state[key] as Budget | undefined
      if (budget === undefined || budget.total - budget.spent < amount.value) return undefined
      const next = { ...budget, spent: budget.spent + amount.value, note: note.value }
      return outcome.is !== 'done' || isBudget(next, outcome.value)
        ? { ...state, [key]: next }
        : undefined
    })
  }

  async decide({ at, amount }: ClaimStep, name: string, fate: Fate): Promise<void> {
    const { cluster } = this.#play.world.at(at)
    this.#marks += 1
    const length = { zero: 0, largest: 4096, unsafe: 4097 }[amount] ?? 8
    const value = bytesOf(length, this.#marks)
    const [key, own] = [keyOf('topic', name), fingerprint(value)]
    const call = {
      at,
      what: `decide ${fingerprint(name)} ${own}`,
      fate: worstOf(fate, length > 4096 ? 'either' : 'taken'),
    }
    const outcome = await this.#play.call(call, () =>
      cluster.propose(name, value, { level: 'dag' }),
    )
    if (outcome.is === 'refused') return
    const decided = outcome.is === 'done' ? fingerprint(outcome.value.value) : undefined
    if (outcome.is === 'done') {
      demand(
        (outcome.value.outcome === 'accepted') === (decided === own),
        'a decision has the wrong outcome',
      )
      scribble([value, outcome.value.value])
    }
    this.#orders.add(outcome, (state) => {
      const first = state[key] ?? own
      return first === (decided ?? first) ? { ...state, [key]: first } : undefined
    })
  }

  async finish(): Promise<void> {
    const { world } = this.#play
    const listAt = async (at: number) => {
      const all = await world.at(at).claims.list()
      return all
        .filter(({ name }) => name.endsWith(this.#tag))
        .map((one) => [keyOf(one.kind, one.name), one] as const)
        .sort(([a], [b]) => (a < b ? -1 : 1))
    }
    await this.#play.until(async () => {
      const statuses = await Promise.all(world.agents.map(({ claims }) => claims.status()))
      demand(
        statuses.every(({ open }) => open === 0),
        'a claim stays undecided',
      )
      demand(
        statuses.every(({ liars }) => liars.length === 0),
        'an honest member counts as a liar',
      )
      const lists = await Promise.all([...world.agents.keys()].map(listAt))
      demand(
        new Set(lists.map((list) => JSON.stringify(list))).size === 1,
        'members list different claims',
        lists,
      )
    })
    const outcome = await this.#play.call({ at: 0, what: 'list' }, () => listAt(0))
    const listed = new Map(outcome.is === 'done' ? outcome.value : [])
    this.#orders.add(outcome, (state) => {
      const keys = [
        ...listed.keys(),
        ...Object.keys(state).filter((key) => !key.startsWith('topic')),
      ]
      const isSame = keys.every((key) => {
        const one = listed.get(key)
        return one?.kind === 'budget' ? isBudget(state[key], one) : state[key] === one?.owner
      })
      return isSame ? state : undefined
    })
    this.#orders.check()
    for (const holding of listed.values()) {
      const prove = () => world.at(1).claims.prove(holding.kind, holding.name)
      const proven = verifyClaim(
        JSON.parse(JSON.stringify(await this.#play.surely(1, 'prove', prove))),
      )
      const isTrue = proven.ok && fingerprint(proven.value.holding) === fingerprint(holding)
      demand(isTrue, 'a proof shows something else than the list', { holding, proven })
    }
  }

  /** What a call only mentions is a local read, and as old as the copy of a member that is cut off. */
  #read(
    outcome: Outcome<unknown>,
    fits: (state: State) => boolean,
    ageMs = this.#play.isTroubled ? 1e9 : momentMs,
  ): void {
    this.#orders.add({ ...outcome, calledAt: outcome.calledAt - ageMs }, (state) =>
      fits(state) ? state : undefined,
    )
  }
}

/** Spellings that look the same are one name. */
function keyOf(kind: string, name: string): string {
  return `${kind} ${name.normalize('NFC')}`
}

function isBudget(kept: State[string], told: Budget): boolean {
  const fields = ['owner', 'total', 'spent', 'note'] as const
  return typeof kept === 'object' && fields.every((field) => kept[field] === told[field])
}
