import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as v from 'valibot'
import { z } from 'zod'
import { checkedPredicate } from '../src/predicate.ts'

const zod = z.object({ euros: z.number() })
const valibot = v.object({ euros: v.number() })
const says = (predicate: (value: unknown) => unknown, value: unknown) =>
  Boolean(checkedPredicate('accepts', predicate)(value))

test('a parse counts as yes only if it has succeeded, whatever the value imitates', () => {
  const parsers = [
    zod.safeParse,
    zod['~standard'].validate,
    valibot['~standard'].validate,
    (value: unknown) => v.safeParse(valibot, value),
    (value: unknown) => ({ error: zod.safeParse(value).error?.message }),
    (value: unknown) => [zod.safeParse(value).error, value],
    (value: unknown) => ({ ok: zod.safeParse(value).success, value }),
    (value: unknown) => zod.safeParse(value).error ?? value,
  ]
  for (const parse of parsers) {
    assert.equal(says(parse, { euros: 1 }), true)
    const imitation = JSON.parse(JSON.stringify(parse({})))
    for (const bad of [{ euros: 'all' }, { success: false, ok: false }])
      assert.equal(says(parse, bad), false)
    if (parsers.indexOf(parse) < 4) assert.equal(says(parse, imitation), false)
  }
})

test('a promise never counts as yes, and its rejection is contained', () => {
  assert.equal(
    says(async () => true, 1),
    false,
  )
  assert.equal(says(zod.parseAsync, 1), false)
})

test('other truthy results count as yes, also a value that has the fields of a failure', () => {
  const status = { error: 'disk full', ok: false }
  assert.ok(says(() => 'yes', 1) && says((text) => /a/.exec(`${text}`), 'a'))
  assert.ok(says((value) => value, status))
  assert.ok(says(z.object({ ok: z.boolean(), error: z.string() }).parse, status))
})
