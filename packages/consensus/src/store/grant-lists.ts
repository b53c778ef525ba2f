// Lists of capabilities by agent, each of which only its owner changes: the rules of the contract in
// packages/authority/contracts/Grants.sol. They need the author of a command, so only PBFT has them. Pure.

import { anything, listOf, openRecord, where } from '@myelin/base/check'
import { grantListsOfMemberMax, grantNameLengthMax, grantsOfMemberMax } from '../limits.ts'
import type { CommandOrigin } from '../replica/ports.ts'
import { number, text } from './store-fields.ts'

export type GrantChange =
  | { readonly action: 'create' }
  | {
      readonly action: 'grant' | 'withdraw'
      readonly agent: string
      readonly capabilities: number
    }
  | { readonly action: 'hand-over'; readonly agent: string }

export interface GrantList {
  readonly owner: string
  /** Masks of 32 bits by agent. None is 0. */
  readonly masks: ReadonlyMap<string, number>
}

interface OwnList {
  /** The list takes the room of this member, whichever owns it. */
  readonly founder: string
  owner: string
  readonly masks: Map<string, number>
}

/** `owner` is that of the list after the command, and empty if there is no such list. */
interface Outcome {
  readonly isDone: boolean
  readonly owner: string
  readonly isFull?: true
}

export type SavedGrants = readonly (Omit<OwnList, 'masks'> & {
  readonly name: string
  readonly masks: readonly (readonly [string, number])[]
})[]

const row = where(listOf(anything), ([agent, mask]) => text.accepts(agent) && number.accepts(mask))
const listFields = { name: text, founder: text, owner: text, masks: listOf(row) }
export const savedGrants = listOf(openRecord(listFields))

const namePattern = new RegExp(`^[\\w.-]{1,${grantNameLengthMax}}$`)
export const isGrantName = (name: unknown): name is string =>
  typeof name === 'string' && namePattern.test(name)
const isMask = (mask: unknown): mask is number => typeof mask === 'number' && mask >>> 0 === mask

export class GrantLists {
  readonly #lists = new Map<string, OwnList>()

  constructor(saved: SavedGrants = []) {
    for (const { name, founder, owner, masks } of saved)
      this.#lists.set(name, { founder, owner, masks: new Map(masks) })
  }

  get isEmpty(): boolean {
    return this.#lists.size === 0
  }

  get saved(): SavedGrants {
    return [...this.#lists].map(([name, { founder, owner, masks }]) => ({
      name,
      founder,
      owner,
      masks: [...masks],
    }))
  }

  get(name: string): GrantList | undefined {
    return this.#lists.get(name)
  }

  /** The decoder has not looked at the fields, because earlier versions do not know them. */
  apply(command: Readonly<Record<string, unknown>>, { author, members }: CommandOrigin): Outcome {
    const { name, action, agent, capabilities } = command
    if (!isGrantName(name)) return { isDone: false, owner: '' }
    const list = this.#lists.get(name)
    const refused = { isDone: false, owner: list?.owner ?? '' }
    if (action === 'create') {
      if (list !== undefined || !members.includes(author)) return refused
      if (this.#foundedBy(author).length >= grantListsOfMemberMax)
        return { ...refused, isFull: true }
      this.#lists.set(name, { founder: author, owner: author, masks: new Map() })
      return { isDone: true, owner: author }
    }
    if (list?.owner !== author || !isGrantName(agent)) return refused
    if (action === 'hand-over') list.owner = agent
    else if ((action === 'grant' || action === 'withdraw') && isMask(capabilities)) {
      const before = list.masks.get(agent) ?? 0
      const mask = (action === 'grant' ? before | capabilities : before & ~capabilities) >>> 0
      if (mask === 0) list.masks.delete(agent)
      else if (before !== 0 || this.#hasRoom(list.founder)) list.masks.set(agent, mask)
      else return { ...refused, isFull: true }
    } else return refused
    return { isDone: true, owner: list.owner }
  }

  #foundedBy(member: string): readonly OwnList[] {
    return [...this.#lists.values()].filter(({ founder }) => founder === member)
  }

  #hasRoom(member: string): boolean {
    return (
      this.#foundedBy(member).reduce((sum, { masks }) => sum + masks.size, 0) < grantsOfMemberMax
    )
  }
}
