// The writes of a history of a vault: alone, at once and in transactions. What is confirmed goes to the model.

import type { Vault, VaultTransaction } from '@myelin/vault'
import { demand, type Play } from './play.ts'
import { type Fate, fingerprint, sampleOf, scribble, worstOf } from './samples.ts'
import type { Copies } from './vault-copies.ts'
import { type Edit, tenant } from './vault-model.ts'
import { type EditStep, keys, samplesOf } from './vault-steps.ts'

interface Made extends Edit {
  readonly fate: Fate
  readonly given: unknown
}

export class Writes {
  /** The last change of each confirmed write, if it is a `set`. */
  readonly sets: { at: number; key: string; value: string; calledAt: number }[] = []
  readonly #play: Play
  readonly #copies: Copies
  #committed: Promise<void> = Promise.resolve()
  #marks = 0

  constructor(play: Play, copies: Copies) {
    this.#play = play
    this.#copies = copies
  }

  /** Makes a call for each edit, without waiting in between. */
  async burst(at: number, edits: readonly EditStep[]): Promise<void> {
    await Promise.all(this.#make(at, edits, false).map((made) => this.#write(at, made)))
  }

  async transaction(at: number, edits: readonly EditStep[], form: number): Promise<void> {
    await this.#transact(at, this.#make(at, edits), form)
  }

  async addTogether({ key }: EditStep): Promise<void> {
    const there = [...this.#play.world.agents.keys()].filter(
      (at) => !this.#play.world.stopped.has(at),
    )
    await Promise.all(there.map((at) => this.burst(at, [{ kind: 'add', key, value: 'some' }])))
  }

  /** As many changes as a transaction holds, or one more. */
  async bulk(at: number, count: number): Promise<void> {
    const edits = this.#make(at, [{ kind: 'set', key: 'plain', value: 'number' }])
    await this.#commit(
      at,
      edits,
      worstOf(edits[0]?.fate ?? 'taken', count > 4096 ? 'refused' : 'taken'),
      () =>
        this.#copies.at(at).transaction((transaction) => {
          for (let i = 1; i < count; i += 1) transaction.delete(`~${i}`)
          void apply(transaction, edits[0] as Made)
        }),
    )
  }

  async deleteAll(at: number): Promise<void> {
    const deletions = this.#copies.model.keys.map(
      (key): Made => ({
        kind: 'delete',
        key,
        value: 'undefined',
        number: undefined,
        given: undefined,
        fate: 'taken',
      }),
    )
    if (deletions.length > 0) await this.#transact(at, deletions, 1)
  }

  /** Unless the edits are `isAtomic`, one that is refused does not keep the next from taking effect. */
  #make(at: number, steps: readonly EditStep[], isAtomic = true): Made[] {
    const now = new Map<string, unknown>()
    return steps.map(({ kind, key: name, value: sample }) => {
      this.#marks += 1
      const { value: key, fate: keyFate } = sampleOf(keys, name)
      const { value: given, fate: valueFate } =
        kind === 'delete'
          ? { value: undefined, fate: 'taken' as const }
          : sampleOf(samplesOf[kind], sample, this.#marks)
      const fates = [
        keyFate,
        valueFate,
        at === tenant && this.#copies.model.isRevoked ? 'either' : 'taken',
      ] as const
      const before =
        now.has(key) || keyFate !== 'taken' ? now.get(key) : this.#copies.at(at).get(key)
      const isDocument = keyFate === 'taken' && this.#copies.model.updates(at, key).all.length > 0
      const fate = worstOf(
        ...fates,
        kind !== 'add' ? 'taken' : isDocument ? 'either' : fateOfAdding(before),
      )
      if (isAtomic || fate === 'taken')
        now.set(key, kind === 'add' ? Number(before ?? 0) + Number(given) : given)
      else if (fate === 'either') now.set(key, Number.NaN)
      const number = typeof given === 'number' ? given : undefined
      return { kind, key, given, fate, number, value: fingerprint(given) }
    })
  }

  async #write(at: number, made: Made): Promise<void> {
    await this.#commit(at, [made], made.fate, () => apply(this.#copies.at(at), made))
  }

  /** A callback may be async, and may throw. Then all of its changes take effect, or none. */
  async #transact(at: number, edits: readonly Made[], form: number): Promise<void> {
    const [isAsync, throws] = [form % 3 === 0, form % 4 === 0]
    const end = (transaction: VaultTransaction, rest: readonly Made[]) => {
      for (const edit of rest) void apply(transaction, edit)
      if (throws) throw Object.assign(new Error('the program gives up'), { code: 'OWN' })
    }
    const change = isAsync
      ? async (transaction: VaultTransaction) => {
          void apply(transaction, edits[0] as Made)
          await this.#play.world.sleep(2)
          end(transaction, edits.slice(1))
        }
      : (transaction: VaultTransaction) => end(transaction, edits)
    const isMixed =
      edits.some(({ kind }) => kind === 'append') && edits.some(({ kind }) => kind !== 'append')
    const fate = worstOf(
      ...edits.map(({ fate }) => fate),
      throws ? 'refused' : isMixed ? 'either' : 'taken',
    )
    this.#play.note(at, `a transaction${isAsync ? ', async' : ''}${throws ? ', which throws' : ''}`)
    await this.#commit(at, edits, fate, () => this.#copies.at(at).transaction(change))
  }

  async #commit(
    at: number,
    edits: readonly Made[],
    fate: Fate,
    work: () => unknown,
  ): Promise<void> {
    const what = edits
      .map(({ kind, key, value }) => `${kind} ${fingerprint(key)} ${value}`)
      .join(', ')
    // The model gets writes in the order of their calls, whenever they end.
    const before = this.#committed
    const committed: Promise<void> = this.#play
      .call({ at, what, fate }, work)
      .then(async (outcome) => {
        await before
        for (const { given } of edits) scribble(given)
        demand(outcome.is !== 'unknown', 'a write depends on others', what)
        if (outcome.is !== 'done') return
        this.#copies.model.write(at, edits)
        const { kind, key, value } = edits.at(-1) as Made
        // Writes that overlap may take effect together, and then only the last is a change.
        if (kind === 'set' && committed === this.#committed)
          this.sets.push({ at, key, value, calledAt: outcome.calledAt })
      })
    this.#committed = committed
    await committed
  }
}

function apply(target: Vault | VaultTransaction, { kind, key, given }: Made): unknown {
  return kind === 'delete' ? target.delete(key) : target[kind](key, given as never)
}

/** Only a number can be added to. A store may refuse a sum that is not finite, or not exact. */
function fateOfAdding(before: unknown): Fate {
  if (typeof before === 'number') return Math.abs(before) < 2 ** 52 ? 'taken' : 'either'
  return before === undefined ? 'taken' : 'refused'
}
