// What stands for `URL`. The parser of addresses uses that for one thing: to write an IPv6 address in
// its short form (WHATWG URL §3.6), as the host of `http://[…]`.

const groupCount = 8

export class Ip6Url {
  readonly hostname: string

  constructor(url: string) {
    const written = /^http:\/\/\[([\da-f:.]+)\]$/i.exec(url)?.[1]
    const groups = written === undefined ? undefined : groupsOf(written)
    if (groups === undefined) throw new TypeError('this URL reads only http://[IPv6 address]')
    const long = `:${groups.map((group) => Number.parseInt(group, 16).toString(16)).join(':')}:`
    // The first of the longest runs of zeros.
    const [zeros] = (long.match(/:(?:0:){2,}/g) ?? []).toSorted((a, b) => b.length - a.length)
    const short = zeros === undefined ? long : long.replace(zeros, '::')
    this.hostname = `[${short.replace(/^:(?!:)|(?<!:):$/g, '')}]`
  }
}

function groupsOf(written: string): readonly string[] | undefined {
  const halves = written.replace(/(?<=:)\d+(?:\.\d+){3}$/, inHex).split('::')
  const [front = [], back] = halves.map((half) => (half === '' ? [] : half.split(':')))
  const missing = groupCount - front.length - (back?.length ?? 0)
  if (halves.length > 2 || (back === undefined ? missing !== 0 : missing < 1)) return undefined
  const groups = [...front, ...Array<string>(missing).fill('0'), ...(back ?? [])]
  return groups.every((group) => /^[\da-f]{1,4}$/i.test(group)) ? groups : undefined
}

function inHex(ip4: string): string {
  const parts = ip4.split('.')
  if (parts.some((part) => Number(part) > 255 || /^0./.test(part))) return ip4
  const [a, b, c, d] = parts.map((part) => Number(part).toString(16).padStart(2, '0'))
  return `${a}${b}:${c}${d}`
}
