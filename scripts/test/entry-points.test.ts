import assert from 'node:assert/strict'
import { test } from 'node:test'
import { listFaults } from '../api/entry-points.ts'
import { guideNames } from '../api/guide-names.ts'

const list = "/** About. */\nexport {\n  a,\n  type B,\n} from '@myelin/base'\n"
const faultsOf = (text: string, source = './runtime/api/src/base.ts'): string =>
  [...listFaults({ name: 'myelin/base', source }, text)].join()

test('the index of a package cannot be an entry point', () => {
  assert.equal(faultsOf(list), '')
  assert.match(faultsOf(list, './packages/base/src/index.ts'), /a list of its own/)
})

test('a list names each export and holds no code', () => {
  for (const line of ["export * from '@myelin/wire'", 'export class C {}', "import 'ws'"])
    assert.match(faultsOf(list + line), /may only hold/)
})

test('the names that guides import are listed by entry point, the most used first', () => {
  const pages = new Map([
    ['README.md', "import { a as x, type B } from 'myelin'\nimport { c } from 'myelin/wire'"],
    [
      'docs/guides/messages/mail.md',
      "import type {\n  B,\n} from 'myelin'\nimport { d } from 'ws'",
    ],
    ['packages/base/README.md', "import { e } from 'myelin'"],
  ])
  assert.deepEqual(Object.fromEntries(guideNames(pages)), {
    myelin: ['B', 'a'],
    'myelin/wire': ['c'],
  })
})
