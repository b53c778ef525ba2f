// Reads addresses as people write them: `localhost:4001`, `192.0.2.1:4001`, `[::1]:4001`,
// `tcp://host:4001`, `wss://host/path`, `unix:/run/agent.sock`, each also with /p2p/<peer id> at its
// end. If the meaning is clear, it returns the multiaddr. Otherwise there may be a proposal for the
// user, which is never used automatically. Pure.

import { parseAddress } from './address.ts'
import { type AddressFault, addressFaults, ipcAddress } from './address-text.ts'
import { TransportError } from './errors.ts'
import { addressCharsMax } from './limits.ts'
import { pathSuffix } from './url-path.ts'

const suffixOf: Readonly<Record<string, string>> = {
  tcp: '',
  tls: '/tls',
  ws: '/ws',
  wss: '/tls/ws',
}
const portOf: Readonly<Record<string, string>> = { ws: '80', wss: '443' }

const ip4Form = /^\d{1,3}(?:\.\d{1,3}){3}$/

/**
 * Returns the intended multiaddr. Text that begins with "/" is returned unchanged. Undefined if the
 * meaning is unclear.
 */
export function readAddress(written: string): string | undefined {
  const text = written.trim()
  if (text === '' || text.length > addressCharsMax) return undefined
  if (text.startsWith('/')) return text
  const [, place = '', peer = ''] = /^(.*?)(\/p2p\/[^/]+)?\/?$/s.exec(text) ?? []
  const found = /^unix:\/[^/]/.test(place)
    ? ipcAddress(place.slice('unix:'.length))
    : /^unix:\/\/\//.test(place)
      ? ipcAddress(place.slice('unix://'.length))
      : readUrl(place, text.endsWith('/') && peer === '' ? '/' : '')
  const address = found && found + peer
  return address !== undefined && parseAddress(address).ok ? address : undefined
}

/** A web server tells /agents from /agents/, so the `slash` at the end stays in a path. */
function readUrl(place: string, slash: string): string | undefined {
  const [, origin = place, path] = /^(wss?:\/\/[^/]+)(\/[!-~]+)$/.exec(place) ?? []
  const address = readHostAndPort(origin)
  return address && path ? address + pathSuffix(path + slash) : address
}

function readHostAndPort(place: string): string | undefined {
  const [, scheme = 'tcp', end = ''] = /^(?:([a-z]+):\/\/)?(.*)$/s.exec(place) ?? []
  const suffix = Object.hasOwn(suffixOf, scheme) ? suffixOf[scheme] : undefined
  if (suffix === undefined) return undefined
  const [, ip6, name = '', port = portOf[scheme]] =
    /^(?:\[([0-9A-Fa-f:.]+)\]|([^:/@\s[\]]+))(?::(\d{1,5}))?$/.exec(end) ?? []
  if (port === undefined || (ip6 === undefined && name === '')) return undefined
  // Some programs read these as IPv4 addresses, although they are none: 127.1, 2130706433.
  if (/^[\d.]+$/.test(name) && !ip4Form.test(name)) return undefined
  const host = ip6 === undefined ? `/${ip4Form.test(name) ? 'ip4' : 'dns'}/${name}` : `/ip6/${ip6}`
  return `${host}/tcp/${Number(port)}${suffix}`
}

/**
 * Explains what is wrong with an address and what may have been meant. The text follows the
 * address.
 */
export function addressProblem(
  written: string,
  fault: AddressFault,
): { readonly problem: string; readonly mend: string; readonly proposal?: string } {
  const [problem = '', ...mend] = addressFaults[fault].split('; ')
  const proposal = proposedAddress(written)
  return proposal === undefined
    ? { problem, mend: mend.join('; ') }
    : { problem, mend: `write ${proposal}`, proposal }
}

/** Makes the error for an address that no transport can read. */
export function unreadableAddress(written: string, fault: AddressFault): TransportError {
  const { problem, mend } = addressProblem(written, fault)
  const shown = JSON.stringify(written.length > 80 ? `${written.slice(0, 80)}…` : written)
  return new TransportError('TRANSPORT_ADDRESS', `${shown} ${problem}; ${mend}`, { kind: 'usage' })
}

const hostKinds = 'ip4|ip6|dns|dns4|dns6'

function proposedAddress(written: string): string | undefined {
  const text = written.trim()
  if (text.length > addressCharsMax) return undefined
  const read = readAddress(text)
  const slips: readonly (string | undefined)[] = [
    read,
    text.replace(new RegExp(`^/(${hostKinds})/([^/]+)/(\\d{1,5})(?=/|$)`), '/$1/$2/tcp/$3'),
    text.replace(new RegExp(`^/(${hostKinds})/([^/:]+):(\\d{1,5})(?=/|$)`), '/$1/$2/tcp/$3'),
    text.replace(/^\/ip([46])\/(?=[^/:]*[A-Za-z][^/:]*\/)/, '/dns$1/'),
    new RegExp(`^/(?:${hostKinds}|unix|shm|memory|libp2p|tunnel|udp|tcp)/`).test(text)
      ? undefined
      : /^\/[^/]/.test(text)
        ? ipcAddress(text)
        : undefined,
  ]
  return slips.find((slip) => slip !== undefined && slip !== written && parseAddress(slip).ok)
}
