// Checks whether a certificate belongs to the expected host or mailbox (RFC 9525 §6). Only the
// subject alternative names count, never the common name.

import { equalBytes } from '@myelin/base'
import { checkOptions, is } from '@myelin/base/options'
import type { Certificate } from './certificate.ts'
import type { GeneralName } from './general-name.ts'

/** The expected name. */
export interface ServerName {
  readonly kind: 'dns' | 'ip' | 'email'
  /** `example.org` in A-labels, `192.0.2.1`, `2001:db8::1` or `someone@example.org`. */
  readonly value: string
}

/**
 * A host name in the preferred syntax (RFC 1034 §3.5), without underscores and without a dot at the
 * end.
 */
const label = '[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?'
const hostForm = new RegExp(`^(?=.{1,253}$)${label}(?:\\.${label})*$`, 'i')

/** What `isForServer` may know besides the name. */
export interface ServerNameOptions {
  /**
   * Whether anyone can register names directly below a domain, such as `co.uk`. A wildcard there
   * stands for no host (Baseline Requirements §3.2.2.6). By default only top-level domains count.
   */
  readonly isPublicSuffix?: ((domain: string) => boolean) | undefined
}

/** Whether the certificate is valid for the name. */
export function isForServer(
  { subjectAltNames = [] }: Certificate,
  { kind, value }: ServerName,
  options: ServerNameOptions = {},
): boolean {
  checkOptions('isForServer', options, { isPublicSuffix: is.callback })
  const { isPublicSuffix } = options
  const names = subjectAltNames.filter((name) => name.kind === kind)
  if (kind === 'ip') {
    const address = ipBytes(value)
    if (address === undefined) return false
    return names.some((name) => name.kind === 'ip' && equalBytes(name.value, address))
  }
  const isMatch = (given: string) =>
    kind === 'dns' ? isHostMatch(given, value, isPublicSuffix) : isMailboxMatch(given, value)
  return names.some((name) => typeof name.value === 'string' && isMatch(name.value))
}

/** Returns `isPublicSuffix` for a text in the format of the Public Suffix List (publicsuffix.org). */
export function readPublicSuffixes(list: string): (domain: string) => boolean {
  const rules = new Set<string>()
  for (const [, mark = '', name = ''] of list.matchAll(/^(!|\*\.)?([^\s/]+)/gm)) {
    // The list is in Unicode, and certificates have A-labels.
    const url = `http://${name}`
    if (URL.canParse(url)) rules.add(mark + new URL(url).hostname)
  }
  return (given) => {
    const domain = given.toLowerCase()
    const dot = domain.indexOf('.')
    if (rules.has(`!${domain}`)) return false
    return dot < 0 || rules.has(domain) || rules.has(`*${domain.slice(dot)}`)
  }
}

/** Returns a host name or address in the form that certificates use. */
export function hostName(host: string): GeneralName {
  const address = ipBytes(host)
  return address === undefined ? { kind: 'dns', value: host } : { kind: 'ip', value: address }
}

/** `*.example.org` stands for exactly one label (§6.3). */
function isHostMatch(
  pattern: string,
  host: string,
  isPublicSuffix?: (domain: string) => boolean,
): boolean {
  if (!hostForm.test(host)) return false
  const [wanted, given] = [host.toLowerCase(), pattern.toLowerCase()]
  if (!given.startsWith('*.')) return hostForm.test(given) && given === wanted
  const base = given.slice(2)
  // A pattern for a whole top-level domain is never accepted.
  if (!hostForm.test(base) || !base.includes('.') || isPublicSuffix?.(base)) return false
  return wanted.slice(wanted.indexOf('.') + 1) === base && wanted.includes('.')
}

/** RFC 5280 §7.5: the case of the host does not matter, that of the local part does. */
function isMailboxMatch(given: string, wanted: string): boolean {
  const fold = (mailbox: string) => {
    const at = mailbox.lastIndexOf('@')
    return `${mailbox.slice(0, at)}${mailbox.slice(at).toLowerCase()}`
  }
  const isMailbox = /^[^@\s]+@[^@\s]+$/.test(wanted)
  return isMailbox && fold(given) === fold(wanted)
}

/** Returns the 4 or 16 bytes of an address; undefined if the text is not an address. */
function ipBytes(text: string): Uint8Array | undefined {
  const octets = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})$/.exec(text)?.slice(1).map(Number)
  if (octets !== undefined)
    return octets.every((octet) => octet < 256) ? Uint8Array.from(octets) : undefined
  if (!/^[0-9a-f:.]+$/i.test(text) || !URL.canParse(`http://[${text}]`)) return undefined
  // The URL parser accepts all spellings and returns the groups in hexadecimal.
  const [head = '', tail] = new URL(`http://[${text}]`).hostname.slice(1, -1).split('::')
  const groups = (part = '') =>
    part === '' ? [] : part.split(':').map((group) => parseInt(group, 16))
  const [front, back] = [groups(head), groups(tail)]
  const all = [...front, ...new Array<number>(8 - front.length - back.length).fill(0), ...back]
  return Uint8Array.from(all.flatMap((group) => [group >> 8, group & 0xff]))
}
