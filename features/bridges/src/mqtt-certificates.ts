// The files for TLS in the address of an MQTT broker: `mqtts://host?ca=FILE&cert=FILE&key=FILE`.

import { readFile } from 'node:fs/promises'
import { bridgeError } from './crossing.ts'

type Certificates = Partial<Record<'ca' | 'cert' | 'key', string>>

/** Returns their contents, and the address without them. */
export async function readCertificates(
  url: string,
): Promise<{ readonly url: string; readonly certificates: Certificates }> {
  const parsed = URL.parse(url)
  const certificates: Certificates = {}
  // In the address of a WebSocket, `key` alone is a parameter for the broker.
  const isMutual = parsed?.searchParams.has('cert')
  if (parsed === null || !(isMutual || parsed.searchParams.has('ca'))) return { url, certificates }
  if (!['mqtts:', 'wss:'].includes(parsed.protocol))
    throw bridgeError('certificates need TLS, so write mqtts:// or wss://')
  if (isMutual && !parsed.searchParams.has('key')) throw bridgeError('add key=FILE beside cert=')
  for (const name of isMutual ? (['ca', 'cert', 'key'] as const) : (['ca'] as const)) {
    const path = parsed.searchParams.get(name)
    if (path === null) continue
    parsed.searchParams.delete(name)
    certificates[name] = await readFile(path, 'utf8').catch(({ code }: NodeJS.ErrnoException) => {
      // The path may be the secret itself, written in the wrong place.
      throw bridgeError(`the file after ${name}= cannot be read (${code})`)
    })
  }
  return { url: parsed.href, certificates }
}
