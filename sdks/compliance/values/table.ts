// The values that every client sends to every other. Each is written as a program in its language would.

export type Language = 'typescript' | 'python' | 'go' | 'java' | 'rust'
/** Mail and topics count as messages, and steps as jobs. */
export type Family = 'message' | 'job' | 'vault' | 'cluster'

export interface Row {
  /** The value itself in TypeScript, its JSON text in Rust, and otherwise its source code. */
  readonly typescript?: unknown
  readonly python?: string
  readonly go?: string
  readonly java?: string
  readonly rust?: string
  /** Where its sender is refused. Elsewhere, it arrives equal. */
  readonly refusedBy?: readonly Family[]
  /** The row that it arrives as, by a conversion that the manual names. */
  readonly becomes?: string
  /** Calls that depart from this row, as the manual says. */
  readonly except?: readonly string[]
}

const all = ['message', 'job', 'vault', 'cluster'] as const
const stores = ['job', 'vault', 'cluster'] as const
const day = '2027-01-04T00:00:00.000Z'

const same = (typescript: unknown, code: string): Row => ({
  typescript,
  python: code,
  go: code,
  java: code,
  rust: code,
})
const text = (value: string): Row => same(value, JSON.stringify(value))
const integer = (value: bigint): Row => ({
  ...same(value, `${value}`),
  go: `${value < 2n ** 63n ? 'int64' : 'uint64'}(${value})`,
  java: value < 2n ** 63n ? `${value}L` : `new BigInteger("${value}")`,
})
const tagged = (typescript: number, go: string): Row => ({
  typescript,
  python: `float("${typescript}")`,
  go,
  java: `Double.valueOf("${typescript}")`,
  rust: `{"$float":"${typescript}"}`,
  refusedBy: ['message'],
})

class Order {
  readonly id = 7
}

export const table: Readonly<Record<string, Row>> = {
  nothing: { ...same(null, 'null'), python: 'None', go: 'nil' },
  flag: { ...same(true, 'true'), python: 'True' },
  text: text('a "b" \\ \n\t ü 🙂 <&>'),
  'empty-text': text(''),
  day: text(day),
  small: { ...same(-7, '-7'), go: 'float64(-7)', java: '-7L' },
  'largest-exact': { ...integer(2n ** 53n - 1n), typescript: 2 ** 53 - 1, go: 'float64(1<<53-1)' },
  id: integer(616581622363398142n),
  'round-id': integer(10n ** 18n),
  'least-int64': integer(-(2n ** 63n)),
  'largest-uint64': integer(2n ** 64n - 1n),
  fraction: same(0.1, '0.1'),
  'least-float': same(5e-324, '5e-324'),
  // In a message, the program's own call of encoding/json writes it in digits.
  'large-float': { ...same(2 ** 63, '9.223372036854776e18'), except: ['go message'] },
  'minus-zero': { ...same(-0, '-0.0'), go: 'math.Copysign(0, -1)', refusedBy: ['cluster'] },
  nan: tagged(Number.NaN, 'math.NaN()'),
  infinity: tagged(Number.NEGATIVE_INFINITY, 'math.Inf(-1)'),
  bytes: {
    typescript: Uint8Array.of(0, 255, 1),
    python: 'bytes([0, 255, 1])',
    go: 'myelin.Bytes{0, 255, 1}',
    java: 'new byte[] {0, -1, 1}',
    rust: '{"$bytes":"AP8B"}',
    refusedBy: ['message'],
  },
  'empty-list': { ...same([], '[]'), go: '[]any{}', java: 'List.of()' },
  nested: {
    typescript: { agent: 'a', name: 'b', '': [[], {}] },
    python: '{"agent": "a", "name": "b", "": [[], {}]}',
    go: 'map[string]any{"agent": "a", "name": "b", "": []any{[]any{}, map[string]any{}}}',
    java: 'Map.of("agent", "a", "name", "b", "", List.of(List.of(), Map.of()))',
    rust: '{"agent":"a","name":"b","":[[],{}]}',
  },
  'like-a-tag': {
    typescript: { $bytes: 'AQ==' },
    python: '{"$bytes": "AQ=="}',
    go: 'map[string]any{"$bytes": "AQ=="}',
    java: 'Map.of("$bytes", "AQ==")',
    rust: '{"$object":{"$bytes":"AQ=="}}',
    // The tags belong to methods, but these programs read a payload with the same functions.
    except: ['go message', 'java message', 'rust message'],
  },
  order: {
    ...same({ id: 'a' }, '{"id": "a"}'),
    go: 'map[string]any{"id": "a"}',
    java: 'Map.of("id", "a")',
  },

  date: { typescript: new Date(day), becomes: 'day', refusedBy: ['vault', 'cluster'] },
  'undefined-field': {
    typescript: { id: 'a', more: undefined },
    becomes: 'order',
    refusedBy: ['vault', 'cluster'],
  },
  dataclass: {
    python: 'make_dataclass("Order", ["id"])("a")',
    becomes: 'order',
    refusedBy: ['vault'],
  },
  record: { go: 'struct{ ID string `json:"id"` }{"a"}', java: 'new Order("a")', becomes: 'order' },

  'beyond-64-bits': {
    typescript: 2n ** 64n + 1n,
    python: '2**64 + 1',
    java: 'BigInteger.TWO.pow(64).add(BigInteger.ONE)',
    rust: `${2n ** 64n + 1n}`,
    go: 'new(big.Int).Add(new(big.Int).Lsh(big.NewInt(1), 64), big.NewInt(1))',
    refusedBy: stores,
    except: ['go message', 'java message', 'rust message'],
  },
  'small-bigint': { typescript: 1n, refusedBy: ['message', 'cluster'] },
  'half-a-pair': {
    ...same('\ud83d', '"\\ud83d"'),
    go: '"\\xff"',
    refusedBy: stores,
    except: ['step', 'go message', 'java message', 'rust message'],
  },
  map: { typescript: new Map([['tea', 2]]), refusedBy: all },
  set: { typescript: new Set([1]), python: '{1}', java: 'Set.of(1)', refusedBy: all },
  class: {
    typescript: new Order(),
    python: 'object()',
    go: 'context.Canceled',
    java: 'new Object()',
    refusedBy: all,
  },
  function: { typescript: () => {}, python: 'print', go: 'func() {}', refusedBy: all },
  error: { typescript: new Error('lost'), refusedBy: all },
  'invalid-date': { typescript: new Date(Number.NaN), refusedBy: all },
  'typed-array': { typescript: Float32Array.of(1), refusedBy: all },
  buffer: { typescript: Buffer.of(0, 255, 1), becomes: 'bytes', refusedBy: ['message'] },
  hole: { typescript: new Array(1), refusedBy: all },
  'undefined-item': { typescript: [undefined], refusedBy: all, except: ['step'] },
  match: { typescript: 'a'.match(/a/), refusedBy: all },
  'named-field': {
    typescript: Object.assign([], { total: 0 }),
    becomes: 'empty-list',
    refusedBy: stores,
  },
  tuple: { python: '(1, 2)', refusedBy: all },
  'other-key': {
    python: '{1: "a"}',
    java: 'Map.of(1, "a")',
    refusedBy: all,
  },
  'symbol-key': {
    typescript: { id: 'a', [Symbol('key')]: 1 },
    becomes: 'order',
    refusedBy: stores,
  },
  'long-decimal': { java: 'new BigDecimal("0.12345678901234567890123")', refusedBy: all },
}
