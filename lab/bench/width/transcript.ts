// The payload of the bench "width": a conversation with tool calls, the same in each run.

const words =
  `the of a to and in that is for it with as on be this by not are or from at which an we can if has will
  request answer model agent context result function error file test value change review summary because however
  measure latency queue worker retry budget schema deploy customer invoice naïve café größer 東京 → "quoted" line\\n`.split(
    /\s+/,
  )

/** Its JSON has about this many bytes. A caller changes `id`, so that no two calls carry the same value. */
export function transcriptOf(bytes: number): object {
  let state = 145
  const below = (count: number) => {
    state = (state * 48_271) % 2_147_483_647
    return state % count
  }
  const text = (count: number) =>
    Array.from({ length: count }, () => words[below(words.length)]).join(' ')
  const messages: object[] = [{ role: 'user', content: text(10) }]
  for (let size = 100; size < bytes; ) {
    const message =
      below(3) === 0
        ? { role: 'tool', name: text(1), score: below(1e6) / 1e6, lines: [below(900), below(900)] }
        : { role: 'assistant', content: text(5 + below(120)), tokens: below(4_000) }
    size += Buffer.byteLength(JSON.stringify(message)) + 1
    messages.push(message)
  }
  return { id: 0, messages }
}
