// The sizes that users pay for at each start. A check prints its size, and fails when it has grown by 5 % since it was recorded.
// If the growth is intended, record the new size here, and give the reason in the commit.

const recordedBytes = {
  /** Compressed by gzip. */
  'the module for pages': 221_737,
  /** The time to start and the memory grow with the code that Node.js has to parse. */
  'the code that a plain agent loads': 2_794_000,
} as const

const growthMax = 0.05

/** Undefined unless the size has grown too much. */
export function growthFault(what: keyof typeof recordedBytes, bytes: number): string | undefined {
  const growth = bytes / recordedBytes[what] - 1
  if (growth < growthMax) return undefined
  return `${what} has grown by ${(growth * 100).toFixed(1)} % to ${bytes} bytes; if that is intended, record it in scripts/sizes.ts`
}
