import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkOptions, is, nearestName, optionCheck, rolesRule } from '../src/options.ts'

const rules = {
  ttlMs: is.number,
  isForced: is.flag,
  label: is.text,
  key: is.either(is.bytes, is.callback),
  types: is.list,
  clock: is.object,
  signal: is.signal,
  level: is.oneOf('raft', 'pbft'),
  roles: rolesRule,
}

test('each option is taken or refused', () => {
  const verdict = (options: unknown) => {
    try {
      checkOptions<object>('call', options as object, rules)
    } catch (error) {
      assert.equal((error as { code: string }).code, 'BASE_OPTION')
      return 'refused'
    }
    return 'taken'
  }
  const { signal } = new AbortController()
  const cases = {
    taken: [
      undefined,
      { ttlMs: 1, isForced: true, label: '', level: 'raft', roles: [] },
      { key: () => {}, types: new Set(), clock: {}, signal },
      { other: undefined, signal: null },
      { from: 'ann', payload: 1, kind: 'request', signal },
      { from: 'ann', input: 1, attempt: 1, signal, ttlMs: 1 },
    ],
    refused: [
      { from: 'ann', input: 1, signal, ttl: 1 },
      { kind: 'request', signal },
      { other: null },
      7,
      signal,
      { ttl: 1 },
      { role: 'member' },
      { ttlMs: '5' },
      { ttlMs: new Date(0) },
      { isForced: 1 },
      { isForced: 'true' },
      { label: 7 },
      { label: new URL('https://example.org') },
      'raft',
      ['worker'],
      { ttlMs: Number.NaN },
      { ttlMs: 'soon' },
      { isForced: 'no' },
      { label: {} },
      { key: 1 },
      { types: 'data' },
      { level: 'bft' },
      { levle: 'pbft' },
      { rolse: ['worker'] },
      { roles: null },
    ],
  }
  for (const [expected, all] of Object.entries(cases))
    for (const options of all) assert.equal(verdict(options), expected, JSON.stringify(options))
})

test('a refusal names the nearest option, and quotes only words', () => {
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
