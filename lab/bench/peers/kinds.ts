// The contenders by name, and the certificate of those that use TLS.

import { systemClock, systemRandom } from '@myelin/base/system'
import { selfSigned } from '@myelin/identity/x509'
import { pollingVeto } from '@myelin/transport'
import { isRivalName, type RivalName, rivalKind } from '../rivals/rivals.ts'
import type { Kind } from './link.ts'
import { myelin } from './myelin.ts'
import { farHost } from './place.ts'
import { type Certificate, certificateName, net, tls } from './sockets.ts'

const own = {
  XKhfs: () => myelin('XKhfs'),
  XXhfs: () => myelin('XXhfs'),
  'XKhfs-resumed': () => myelin('XKhfs', { isResuming: true }),
  'XKhfs-sleeping': (): Kind => {
    const kind = myelin('XKhfs')
    // This is what `session.polling` does for an agent. Only the far process listens, and it
    // serves no other contender.
    const listen: Kind['listen'] = (onLink) => {
      pollingVeto.raise()
      return kind.listen(onLink)
    }
    return { ...kind, listen }
  },
  'XKhfs-ipc': () => myelin('XKhfs', { over: 'ipc' }),
  'XKhfs-shm': () => myelin('XKhfs', { over: 'shm' }),
  'XKhfs-shm-plain': () => myelin('XKhfs', { over: 'shm', isPlain: true }),
  'XKhfs-quic': () => myelin('XKhfs', { over: 'quic' }),
  'XKhfs-quic-stream': () => myelin('XKhfs', { over: 'quic', isStream: true }),
  'XKhfs-stream': () => myelin('XKhfs', { isStream: true }),
  net: () => net(),
  'net-ipc': () => net({ isLocal: true }),
  'net-stream': () => net({ isRaw: true }),
} as const
const certified = {
  tls: (certificate: Certificate) => tls(certificate),
  'tls-stream': (certificate: Certificate) => tls(certificate, { isRaw: true }),
} as const
/** Loaded when they are asked for: the others need nothing of what comes with them. */
const large = {
  agents: async () => (await import('./agent.ts')).agents(),
  'agents-echo': async () => (await import('./agent.ts')).agents({ echoes: true }),
  'libp2p-hybrid': async () => (await import('./libp2p.ts')).hybridLibp2p(),
} as const

type OwnName = keyof typeof own
type CertifiedName = keyof typeof certified
type LargeName = keyof typeof large
export type KindName = OwnName | CertifiedName | LargeName | RivalName

/** Of the contenders that come with Node and this repository. */
export function kindOf(name: string, certificate: Certificate | undefined): Kind {
  if (Object.hasOwn(own, name)) return own[name as OwnName]()
  if (Object.hasOwn(certified, name) && certificate !== undefined)
    return certified[name as CertifiedName](certificate)
  throw new Error(`there is no contender ${name}`)
}

/** Of all contenders. */
export async function openKind(name: string, certificate: Certificate | undefined): Promise<Kind> {
  if (Object.hasOwn(large, name)) return await large[name as LargeName]()
  return isRivalName(name) ? await rivalKind(name, certificate) : kindOf(name, certificate)
}

/** Whether this contender shows a certificate. */
export function isCertified(name: KindName): boolean {
  return Object.hasOwn(certified, name) || name === 'grpc'
}

/** For one day. */
export function makeCertificate(): Promise<Certificate> {
  return selfSigned([certificateName, farHost], { clock: systemClock, random: systemRandom })
}

export function certificateFrom(text: string | undefined): Certificate | undefined {
  return text === undefined ? undefined : (JSON.parse(text) as Certificate)
}
