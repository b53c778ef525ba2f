// Whether a ClientHello could be that of a browser whose template is known.

import { emptyBytes, type Random } from '@myelin/base'
import { extensionTypes } from '../messages/handshake-types.ts'
import type { ClientHello } from './client-hello.ts'
import { fingerprintOf } from './fingerprint.ts'
import { fillTemplate, type HelloTemplate } from './template.ts'

/** These depend on the connection, and not on the program. */
export const passingExtensions: ReadonlySet<number> = new Set([
  extensionTypes.padding,
  extensionTypes.preSharedKey,
  extensionTypes.earlyData,
  extensionTypes.cookie,
])

/** What is random does not count for the fingerprint. */
const noRandom: Random = { fill: (bytes) => bytes.fill(0) }

export function isLike(hello: ClientHello, template: HelloTemplate): boolean {
  const lasting = hello.extensions.filter(({ type }) => !passingExtensions.has(type))
  const isNamed = lasting.some(({ type }) => type === extensionTypes.serverName)
  const serverName = isNamed ? 'example.org' : undefined
  const own = fillTemplate(template, { serverName, random: noRandom, share: () => emptyBytes })
  const found = fingerprintOf({ ...hello, extensions: lasting })
  return found.ja4Text === fingerprintOf(own).ja4Text
}
