import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as v from 'valibot'
import { z } from 'zod'
import * as mini from 'zod/mini'
import { z as z3 } from 'zod/v3'
import { contract, isContract, parseSide, type StandardSchema } from '../src/contracts.ts'

async function refusalOf(input: StandardSchema, value: unknown): Promise<string> {
  const parsed = await parseSide(contract({ name: 'refund', input }), 'input', value)
  assert.ok(!parsed.ok)
  return parsed.fault
}

test('a synchronous schema gives its parsed value at once', () => {
  const refund = contract({ name: 'refund', input: z.object({ euros: z.number().default(1) }) })
  assert.deepEqual(parseSide(refund, 'input', {}), { ok: true, value: { euros: 1 } })
  assert.deepEqual(parseSide(refund, 'output', 7), { ok: true, value: 7 })
  assert.ok(isContract(refund) && isContract(contract({ name: 'any' })) && !isContract('refund'))
})

test('a schema of Zod stays synchronous, also when it refuses', () => {
  const inputs = [z.array(z.number().refine(Boolean)), z3.object({ euros: z3.number() }).array()]
  for (const input of inputs)
    for (const value of [[], [0]])
      assert.ok('ok' in parseSide(contract({ name: 'refund', input }), 'input', value))
})

test('an asynchronous check runs once, and its exception goes only to the caller', async () => {
  let runs = 0
  const isKnown = async (id: string): Promise<boolean> => {
    runs += 1
    if (id === 'outage') throw new Error('the database is away')
    return id === 'known'
  }
  const inputs: StandardSchema[] = [
    z.object({ ids: z.array(z.string().refine(isKnown)) }),
    mini.object({ ids: mini.array(mini.string().check(mini.refine(isKnown))) }),
    z3.object({ ids: z3.array(z3.union([z3.number(), z3.string().refine(isKnown)])) }),
    v.objectAsync({ ids: v.arrayAsync(v.pipeAsync(v.string(), v.checkAsync(isKnown))) }),
  ]
  for (const input of inputs) {
    const parse = async (id: string) =>
      await parseSide(contract({ name: 'refund', input }), 'input', { ids: [id] })
    runs = 0
    await assert.rejects(parse('outage'), /the database is away/)
    assert.deepEqual(await parse('known'), { ok: true, value: { ids: ['known'] } })
    assert.equal(runs, 2)
    assert.match(await refusalOf(input, { ids: ['other'] }), /contract: ids\[0\]: Invalid/)
  }
})

test('a refusal names the field and leaves out its value', async () => {
  const schemas = [
    z.object({ items: z.array(z.object({ euros: z.number() })) }),
    v.object({ items: v.array(v.object({ euros: v.number() })) }),
    v.objectAsync({ items: v.array(v.object({ euros: v.number() })) }),
  ]
  for (const schema of schemas)
    assert.match(
      await refusalOf(schema, { items: [{ euros: 1 }, { euros: 'pin' }] }),
      /^the input of "refund" does not fit its contract: items\[1\]\.euros: Invalid \w+: expected number$/i,
    )
})

test("a value that a program's own message quotes is removed", async () => {
  const card = z.object({ card: z.string() }).superRefine(async ({ card }, context) => {
    context.addIssue(`${card} is blocked`)
  })
  assert.match(await refusalOf(card, { card: '4111-1111' }), /contract: … is blocked$/)
})

test('a refusal is one line of bounded length', async () => {
  const fields = Array.from({ length: 1000 }, (_, index) => [`\n${index}`.repeat(500), 'x'])
  const text = await refusalOf(z.record(z.string(), z.number()), Object.fromEntries(fields))
  assert.match(text, /^.{100,1000}; and 995 more$/)
})

test('a refused output is called the answer', async () => {
  const parsed = await parseSide(contract({ name: 'refund', output: z.number() }), 'output', '')
  assert.match(parsed.ok ? '' : parsed.fault, /^the answer of "refund"/)
})

test('a contract refuses what is no schema, a misspelled side and a missing name', () => {
  const wrong = [{ name: 'a', input: z.number().safeParse }, { name: 'a', result: z.number() }, {}]
  for (const options of wrong)
    assert.throws(() => contract(options as never), { code: 'BASE_OPTION' })
})
