// A list of cards in which none moves when another is answered: a card that has left the list keeps its place for a while, and says what has become of it.

import type { Cell } from '@myelin/feature'
import { CircleCheck } from 'lucide-preact'
import { createContext, type VNode } from 'preact'
import { useRef } from 'preact/hooks'
import { type CardSlot, holdSlots } from '../card-slots.ts'
import { state } from '../store.ts'
import { Words } from './phrase.tsx'

/** Receives what an action in a card has done. */
export const ReportOutcome = createContext<(outcome: string) => void>(() => {})

/** The items, with those that have just left still in their places. Call it also while there are none. */
export function useCardSlots<Item>(
  items: readonly Item[],
  keyOf: (item: Item) => string | number,
): readonly CardSlot<Item>[] {
  const last = useRef({ page: state.pageAddress, slots: [] as readonly CardSlot<Item>[] })
  // What another filter has listed has not been answered.
  const before = last.current.page === state.pageAddress ? last.current.slots : []
  const now = items.map((item) => ({ key: String(keyOf(item)), item }))
  last.current = { page: state.pageAddress, slots: holdSlots(before, now, performance.now()) }
  return last.current.slots
}

interface CardsProps<Item> {
  /** From `useCardSlots`. */
  readonly of: readonly CardSlot<Item>[]
  /** What the agent says has become of an item that has left, such as who answered. */
  outcomeOf?(item: Item): Cell | undefined
  children(item: Item): VNode
}

export function Cards<Item>({ of, outcomeOf, children }: CardsProps<Item>): VNode {
  return (
    <>
      {of.map(({ key, item, leftMs }) => (
        <Slot key={key} hasLeft={leftMs !== undefined} outcome={outcomeOf?.(item)}>
          {children(item)}
        </Slot>
      ))}
    </>
  )
}

interface SlotProps {
  readonly hasLeft: boolean
  readonly outcome: Cell | undefined
  readonly children: VNode
}

function Slot({ hasLeft, outcome, children }: SlotProps): VNode {
  const own = useRef<string>(undefined)
  const report = (says: string): void => {
    own.current = says
  }
  return (
    <div class="slot">
      <div inert={hasLeft} aria-hidden={hasLeft || undefined}>
        <ReportOutcome.Provider value={report}>{children}</ReportOutcome.Provider>
      </div>
      {hasLeft && (
        <p class="outcome">
          <CircleCheck />
          <span>
            <Words of={outcome ?? own.current ?? 'This is no longer listed here.'} />
          </span>
        </p>
      )}
    </div>
  )
}
