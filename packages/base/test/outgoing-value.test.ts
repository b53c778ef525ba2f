import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as v from 'valibot'
import { z } from 'zod'
import { contract, type StandardSchema } from '../src/contracts.ts'
import { outgoingValue } from '../src/outgoing-value.ts'

const user = z.object({ name: z.string() })
const ann = { name: 'ann' }
const stored = { ...ann, hash: 'secret' }

class Account {
  readonly #fields: typeof stored
  constructor(fields: typeof stored) {
    this.#fields = fields
  }
  get hash() {
    return this.#fields.hash
  }
}

/** A schema, what is given, and what leaves. */
const cases: Readonly<Record<string, readonly [StandardSchema, unknown, unknown]>> = {
  'an object': [user, stored, ann],
  'an object of Valibot': [v.object({ name: v.string() }), stored, ann],
  'lists and records': [z.record(z.string(), z.array(user)), { a: [stored] }, { a: [ann] }],
  'an empty object': [z.object({}), stored, {}],
  'a loose object': [user.loose(), stored, stored],
  'a field of any value': [z.object({ more: z.any() }), { more: stored, x: 1 }, { more: stored }],
  'any value with a check': [
    z.object({ more: z.any().refine((more) => more.name) }),
    { more: stored, x: 1 },
    { more: stored },
  ],
  'a default': [user.extend({ id: z.number().default(Math.random) }), stored, ann],
  'a transform that renames': [user.transform(({ name }) => ({ who: name })), stored, ann],
  'a transform to a text': [z.object({ user }).transform(String), { user: stored }, { user: ann }],
  'a transform that adds the name': [user.transform((one) => ({ ...one, hash: '' })), stored, ann],
  'a transform that drops a field': [
    z.object({ name: z.string(), again: z.string() }).transform(({ name }) => ({ name })),
    { ...stored, again: 'ann' },
    { ...ann, again: 'ann' },
  ],
  'a union whose other option has the field': [
    z.union([z.object({ hash: z.string(), role: z.string() }), user]),
    stored,
    ann,
  ],
  'a union beside a random default': [
    z.object({
      id: z.number().default(Math.random),
      who: z.union([z.object({ hash: z.string(), role: z.string() }), user]),
    }),
    { who: stored },
    { who: ann },
  ],
  'a schema that copies all fields first': [
    z.preprocess((one: { user: string }) => ({ ...one, name: one.user }), user),
    { user: 'ann', hash: 'secret' },
    { user: 'ann' },
  ],
  'a schema that only looks whether a field is there': [
    z.preprocess((one: object) => ({ isDry: 'dry' in one }), z.object({ isDry: z.boolean() })),
    { dry: 1, hash: 'secret' },
    { dry: 1 },
  ],
  'a schema that clones or freezes': [
    z.object({ a: z.any().transform((one) => structuredClone(one)), b: z.unknown().readonly() }),
    { a: { ann }, b: { ann }, hash: 'secret' },
    { a: { ann }, b: { ann } },
  ],
  'a class with a private field': [
    z.custom<typeof stored>((one) => Object(one).name).transform((one) => new Account(one)),
    stored,
    stored,
  ],
  'a schema that changes its input': [
    z.preprocess(
      (one: { cents: number }) => Object.assign(one, { cents: one.cents * 100 }),
      z.object({ cents: z.number() }),
    ),
    { cents: 2, hash: 'secret' },
    { cents: 2 },
  ],
  'an asynchronous schema': [user.refine(async () => true), stored, ann],
}

for (const [name, [input, given, leaves]] of Object.entries(cases))
  test(`only declared fields leave, as they were given: ${name}`, async () => {
    const copy = () => structuredClone(given)
    const sent = await outgoingValue(contract({ name: 'user', input }), 'input', copy)
    assert.deepEqual(sent, { ok: true, value: leaves })
  })
