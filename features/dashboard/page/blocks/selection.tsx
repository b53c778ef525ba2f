// The rows of a table that the person has selected, and the actions on them.

import type { ViewAction, ViewBulk, ViewRow } from '@myelin/feature'
import type { VNode } from 'preact'
import { changed, state } from '../store.ts'
import { counted } from '../words.ts'
import { Actions } from './controls.tsx'

/** A row that changes what an action would do to it is no longer the one that was selected. */
function selectionKey({ key, bulk }: ViewRow): string {
  return JSON.stringify([key, bulk])
}

function isSelected(row: ViewRow): boolean {
  return state.selected.has(selectionKey(row))
}

interface BoxProps {
  readonly rows: readonly ViewRow[]
  readonly label: string
}

/** Selects all of these rows, or none. */
export function SelectBox({ rows, label }: BoxProps): VNode {
  const count = rows.filter(isSelected).length
  const select = (isChecked: boolean): void => {
    for (const row of rows) state.selected[isChecked ? 'add' : 'delete'](selectionKey(row))
    changed()
  }
  return (
    <input
      type="checkbox"
      aria-label={label}
      checked={count > 0 && count === rows.length}
      indeterminate={count > 0 && count < rows.length}
      onChange={({ currentTarget }) => select(currentTarget.checked)}
    />
  )
}

export function BulkActions({
  bulk: { noun, actions },
  rows,
}: {
  readonly bulk: ViewBulk
  readonly rows: readonly ViewRow[]
}): VNode {
  const selected = rows.filter(isSelected)
  const offered = actions.flatMap((action): ViewAction[] => {
    const items = selected.flatMap(({ bulk }) => bulk?.[action.name] ?? [])
    if (items.length === 0) return []
    const withCount = (text: string): string => text.replace('{}', counted(items.length, noun))
    const { label, confirm, given } = action
    return [
      {
        ...action,
        label: withCount(label),
        ...(confirm !== undefined && { confirm: withCount(confirm) }),
        given: { ...given, items: items.join(' ') },
      },
    ]
  })
  return (
    <div class="bulk">
      <SelectBox rows={rows.filter(({ bulk }) => bulk)} label={`Select each listed ${noun}`} />
      <span class="quiet">{selected.length} selected</span>
      <Actions of={offered} />
    </div>
  )
}
