// The tables of a feature as a view.

import {
  type DashboardTable,
  type DashboardView,
  pageOfList,
  parameterFault,
  type ViewAction,
  type ViewBlock,
  type ViewCard,
  type ViewRequest,
} from '@myelin/feature'

interface TablesParts {
  readonly title: string
  tables(): Promise<readonly DashboardTable[]>
  /** Resolves with false if the feature takes no answers. */
  answer(question: string, text: string): Promise<boolean>
}

type Row = DashboardTable['rows'][number]

const rowsMax = 100

export function tablesView({ title, tables, answer }: TablesParts): DashboardView {
  return {
    isUsed: async () => (await tables()).length > 0,
    page: async ({ query }) => ({
      title,
      blocks: (await tables()).map((table, at) => blockOf(table, String(at), query)),
    }),
    needs: async () => ({ cards: (await tables()).flatMap(cardsOf) }),
    act: async (_name, { question = '', text = '', key = '' }) => {
      if (!(await answer(question, text))) throw parameterFault('this section takes no answers')
      return `Sent to ${key}.`
    },
  }
}

function blockOf(
  { id, name, rows }: DashboardTable,
  at: string,
  query: ViewRequest['query'],
): ViewBlock {
  const { items, links } = pageOfList(rows, { query, key: `page-${at}`, size: rowsMax })
  return {
    kind: 'table',
    id: `${at} ${id}`,
    title: name,
    empty: 'It is empty.',
    columns: ['Name', 'Value', 'Changed by'],
    rows: items.map((row) => ({
      key: row.question ?? row.key,
      cells: [
        row.key,
        row.value,
        row.atMs === undefined ? row.by : [row.by, ', ', { atMs: row.atMs }],
      ],
      actions: actionsOf(row),
    })),
    ...links,
  }
}

function cardsOf({ id, name, rows }: DashboardTable): readonly ViewCard[] {
  return rows
    .filter(({ question }) => question)
    .map((row) => ({
      key: `${id} ${row.question}`,
      kind: 'Question',
      tone: 'active',
      title: [name, ': ', row.key],
      atMs: row.atMs,
      text: row.value,
      facts: row.by ? [['From', row.by]] : [],
      actions: actionsOf(row),
    }))
}

function actionsOf({ key, question }: Row): readonly ViewAction[] {
  if (!question) return []
  const field = `Answer to ${key}`
  return [{ name: 'answer', given: { question, key }, label: 'Send', about: key, field }]
}
