// Keeps what has left a list in its place for a while, so that its neighbours do not move under the pointer. Pure.

export interface CardSlot<Item> {
  readonly key: string
  readonly item: Item
  /** When it left the list. */
  readonly leftMs?: number
}

const heldMs = 8000

/** An item that has left stays behind the one that it followed. */
export function holdSlots<Item>(
  before: readonly CardSlot<Item>[],
  now: readonly CardSlot<Item>[],
  nowMs: number,
): readonly CardSlot<Item>[] {
  const slots = [...now]
  let next = 0
  for (const { key, item, leftMs = nowMs } of before) {
    const at = slots.findIndex((one) => one.key === key)
    if (at >= 0) next = at + 1
    else if (nowMs - leftMs < heldMs) slots.splice(next++, 0, { key, item, leftMs })
  }
  return slots
}
