// A table, whose rows become small cards on a narrow screen.

import type { Cell, ViewBulk, ViewRow } from '@myelin/feature'
import type { VNode } from 'preact'
import { Actions } from './controls.tsx'
import { Words } from './phrase.tsx'
import { BulkActions, SelectBox } from './selection.tsx'

interface TableProps {
  readonly columns: readonly string[]
  readonly rows: readonly ViewRow[]
  readonly bulk?: ViewBulk | undefined
}

export function Table(props: TableProps): VNode {
  const { rows, bulk } = props
  return (
    <>
      {bulk && <BulkActions bulk={bulk} rows={rows} />}
      <Rows {...props} />
    </>
  )
}

function Rows({ columns, rows, bulk }: TableProps): VNode {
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
      {rows.map(({ key, cells: [first = '', ...cells], note, actions, bulk: items }, index) => (
        <tbody key={key}>
          <tr>
            <th scope="row" class={classes[0]}>
              <div class="first">
                {bulk && items && (
                  <SelectBox
                    rows={rows.slice(index, index + 1)}
                    label={`Select the ${bulk.noun} ${key}`}
                  />
                )}
                <Words of={first} />
              </div>
            </th>
            {cells.map((cell, at) => (
              <td
                key={at}
                class={isBlank(cell) ? 'blank' : classes[at + 1]}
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

function isBlank(cell: Cell): boolean {
  return cell === '' || (Array.isArray(cell) && cell.length === 0)
}
