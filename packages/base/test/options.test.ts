import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkOptions, guarantee, is, nearestName, optionCheck, rolesRule } from '../src/options.ts'

const rules = {
  ttlMs: is.number,
  isForced: is.flag,
  label: is.text,
  key: is.either(is.bytes, is.callback),
  types: is.list,
  clock: is.object,
  signal: is.signal,
  level: guarantee(is.oneOf('raft', 'pbft')),
  roles: rolesRule,
}

test('each option is taken, warned of or refused', (t) => {
  const warnings: string[] = []
  t.mock.method(process, 'emitWarning', (text: string) => void warnings.push(text))
  let calls = 0
  const verdict = (options: unknown) => {
    calls += 1
    try {
      checkOptions<object>(`call ${calls}`, options as object, rules)
    } catch (error) {
      assert.equal((error as { code: string }).code, 'BASE_OPTION')
      return 'refused'
    }
    return warnings.pop() === undefined ? 'taken' : 'warned'
  }
  const { signal } = new AbortController()
  const cases = {
    taken: [
      undefined,
      { ttlMs: 1, isForced: true, label: '', level: 'raft', roles: [] },
      { key: () => {}, types: new Set(), clock: {}, signal },
      { other: undefined, signal: null },
    ],
    warned: [
      7,
      signal,
      { ttl: 1 },
      { z: {} },
      { path: '/tmp' },
      { input: 'onion' },
      { model: 'Mix' },
      { trivia: 'circuit' },
      { role: 'member' },
      { ttlMs: '5' },
      { ttlMs: new Date(0) },
      { isForced: 1 },
      { isForced: 'true' },
      { label: 7 },
      { label: new URL('https://example.org') },
    ],
    refused: [
      'raft',
      ['worker'],
      { ttlMs: Number.NaN },
      { ttlMs: 'soon' },
      Object.freeze({ ttlMs: '5' }),
      { isForced: 'no' },
      { label: {} },
      { key: 1 },
      { types: 'data' },
      { level: 'bft' },
      { levle: 'pbft' },
      { rolse: ['worker'] },
      { roles: null },
      { idempotency_key: 'a' },
      { onion: true },
      { via: 'onion' },
      { proxy: 'onion' },
      { relay: 'onion' },
      { routingMode: 'mix' },
      { send_through: 'circuit' },
    ],
  }
  for (const [expected, all] of Object.entries(cases))
    for (const options of all) assert.equal(verdict(options), expected, JSON.stringify(options))
})

test('a strict check refuses every unknown name, and quotes only words', () => {
  const check = optionCheck((message) => new RangeError(message), true)
  const messages = [
    [{ force: true }, 'call has no option "force"; did you mean "isForced"?'],
    [{ level: 'bft' }, 'call: level must be one of raft, pbft, not "bft"'],
    [{ key: 'secret' }, 'call: key must be bytes or a function'],
  ] as const
  for (const [options, message] of messages)
    assert.throws(() => check<object>('call', options, rules), { name: 'RangeError', message })
})

test('the nearest name differs in at most a third of its letters', () => {
  const nearest = (name: string) => nearestName(name, ['timeoutMs', 'signal', 'priority'])
  const typed = ['timeout_ms', 'singal', 'priorty', 'langis', 'ti', 'colour']
  assert.deepEqual(typed.map(nearest), [
    'timeoutMs',
    'signal',
    'priority',
    undefined,
    undefined,
    undefined,
  ])
})
