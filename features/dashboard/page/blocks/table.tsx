// A table, whose rows become small cards on a narrow screen.

import type { ViewRow } from '@myelin/feature'
import type { VNode } from 'preact'
import { Actions } from './controls.tsx'
import { Words } from './phrase.tsx'

interface TableProps {
  readonly columns: readonly string[]
  readonly rows: readonly ViewRow[]
}

export function Table({ columns, rows }: TableProps): VNode {
  const hasActions = rows.some(({ actions }) => actions?.length)
  const classes = columns.map((_, at) =>
    rows.some(({ cells }) => typeof cells[at] === 'number' || 'count' in Object(cells[at]))
      ? 'number'
      : undefined,
  )
  return (
    <table class="list">
      <thead>
        <tr>
          {columns.map((column, at) => (
            <th key={column} scope="col" class={classes[at]}>
              {column}
            </th>
          ))}
          {hasActions && (
            <th scope="col">
              <span class="hidden">Actions</span>
            </th>
          )}
        </tr>
      </thead>
      {rows.map(({ key, cells: [first = '', ...cells], note, actions }) => (
        <tbody key={key}>
          <tr>
            <th scope="row" class={classes[0]}>
              <div class="first">
                <Words of={first} />
              </div>
            </th>
            {cells.map((cell, at) => (
              <td
                key={at}
                class={cell === '' ? 'blank' : classes[at + 1]}
                data-label={columns[at + 1]}
              >
                <Words of={cell} />
              </td>
            ))}
            {hasActions && (
              <td class="acts">
                <Actions of={actions} />
              </td>
            )}
          </tr>
          {note !== undefined && (
            <tr class="note">
              <td colSpan={columns.length + Number(hasActions)}>
                <Words of={note} />
              </td>
            </tr>
          )}
        </tbody>
      ))}
    </table>
  )
}
