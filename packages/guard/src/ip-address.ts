// IP addresses as bytes: four for IPv4, sixteen for IPv6 (RFC 4291 §2.2). An IPv4 address that is
// mapped into IPv6 (§2.5.5.2) counts as IPv4, so that it cannot be used to get around a list.

/** Returns undefined if the text is not an address. A zone (`%eth0`) is ignored. */
export function parseIp(text: string): Uint8Array | undefined {
  if (text.length > 64) return undefined
  const [host = ''] = text.split('%', 1)
  if (!host.includes(':')) return parseIp4(host)
  const bytes = parseIp6(host)
  return bytes !== undefined && isMapped(bytes) ? bytes.slice(12) : bytes
}

/**
 * Returns the address in a multiaddr such as `/ip4/192.0.2.1/tcp/4001`; undefined if it has none.
 */
export function ipOf(multiaddr: string): Uint8Array | undefined {
  const [, kind, host = ''] = multiaddr.split('/', 3)
  return kind === 'ip4' || kind === 'ip6' ? parseIp(host) : undefined
}

/**
 * Whether the first `bits` of two addresses are equal. Addresses of different families never are.
 */
export function sharePrefix(one: Uint8Array, other: Uint8Array, bits: number): boolean {
  if (one.length !== other.length) return false
  const whole = bits >> 3
  for (let i = 0; i < whole; i += 1) if (one[i] !== other[i]) return false
  const rest = bits & 7
  return rest === 0 || ((one[whole] as number) ^ (other[whole] as number)) >> (8 - rest) === 0
}

function parseIp4(text: string): Uint8Array | undefined {
  const parts = text.split('.')
  // Some programs read numbers with leading zeros as octal, others as decimal.
  const isRight = (part: string) => /^(?:0|[1-9]\d{0,2})$/.test(part) && Number(part) <= 255
  return parts.length === 4 && parts.every(isRight) ? Uint8Array.from(parts, Number) : undefined
}

function parseIp6(text: string): Uint8Array | undefined {
  const halves = text.split('::')
  if (halves.length > 2) return undefined
  const [head = '', tail] = halves
  // An IPv4 address may only stand at the end.
  if (tail !== undefined && head.includes('.')) return undefined
  const before = groupsOf(head)
  const after = tail === undefined ? [] : groupsOf(tail)
  if (before === undefined || after === undefined) return undefined
  const missing = 16 - before.length - after.length
  // "::" stands for at least one group.
  if (tail === undefined ? missing !== 0 : missing < 2) return undefined
  return Uint8Array.of(...before, ...new Uint8Array(missing), ...after)
}

/** Returns the bytes of groups between colons. The last one may be an IPv4 address. */
function groupsOf(text: string): number[] | undefined {
  if (text === '') return []
  const bytes: number[] = []
  const groups = text.split(':')
  if (groups.length > 8) return undefined
  for (const [i, group] of groups.entries()) {
    if (group.includes('.')) {
      const ip4 = i === groups.length - 1 ? parseIp4(group) : undefined
      if (ip4 === undefined) return undefined
      bytes.push(...ip4)
    } else if (/^[0-9a-f]{1,4}$/i.test(group)) {
      const value = Number.parseInt(group, 16)
      bytes.push(value >> 8, value & 0xff)
    } else return undefined
  }
  return bytes
}

function isMapped(bytes: Uint8Array): boolean {
  return (
    bytes.subarray(0, 10).every((byte) => byte === 0) && bytes[10] === 0xff && bytes[11] === 0xff
  )
}
