// The radios of BitChat, as settings name them.

import { isIP } from 'node:net'
import { radioPattern } from '../settings.ts'

export type RadioPlace =
  /** UDP multicast, in place of a radio. */
  | { readonly kind: 'multicast'; readonly group: string; readonly port: number }
  /** A Bluetooth controller behind a TCP port or a serial device. */
  | { readonly kind: 'tcp'; readonly host: string; readonly port: number }
  | { readonly kind: 'serial'; readonly path: string }

/** What `lan` stands for: a group of the local scope (RFC 2365). */
const lan: RadioPlace = { kind: 'multicast', group: '239.255.66.67', port: 4557 }

export function parseRadio(text: string): RadioPlace | undefined {
  const [whole, group, udpPort, host, tcpPort] = radioPattern.exec(text) ?? []
  if (whole === undefined) return undefined
  if (text === 'lan') return lan
  if (text.startsWith('/dev/')) return { kind: 'serial', path: text }
  const [ip = '', port] = [group ?? host, Number(udpPort ?? tcpPort)]
  if (isIP(ip) === 0 || port === 0 || port > 65_535) return undefined
  return group === undefined ? { kind: 'tcp', host: ip, port } : { kind: 'multicast', group, port }
}
