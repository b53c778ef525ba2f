import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ViewPage } from '@myelin/feature'
import { isOnCard, joinPage, splitPage } from '../src/page-parts.ts'

function pageWith(...keys: string[]): ViewPage {
  const rows = keys.map((key, at) => ({ key, cells: [key === 'a' ? at : key] }))
  const table = (id: string) => ({ kind: 'table', id, columns: ['Name'], rows }) as const
  return { title: 'Rows', blocks: [table('a'), { kind: 'text', id: 'log', text: 'x' }, table('b')] }
}

test('a page comes back from its parts, also if rows and blocks have the same names', () => {
  const page = pageWith('a', 'a', 'log', 'a 1', 'a 2', 'a 4', 'a', '')
  assert.deepEqual(joinPage(splitPage(page)).page, page)
})

test('a new row leaves the parts of the others as they are', () => {
  const tableOf = (...keys: string[]) =>
    splitPage({ title: '', blocks: pageWith(...keys).blocks.slice(0, 1) })
  const [before, after] = [tableOf('x', 'y'), tableOf('w', 'x', 'y')]
  const changed = Object.keys(after).filter(
    (name) => JSON.stringify(after[name]) !== JSON.stringify(before[name]),
  )
  assert.deepEqual(changed, ['page:w', 'page:a'])
})

test('a letter that waits for a decision has a card, and one that is late has none', () => {
  const onCard = ['held-letters', 'letters'].map((check) =>
    isOnCard({ about: 'assistants', check }, []),
  )
  assert.deepEqual(onCard, [true, false])
})
