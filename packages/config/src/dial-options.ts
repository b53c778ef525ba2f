// The settings for outgoing connections, as the transports over TCP take them.

import { readFileSync } from 'node:fs'
import { NodeError } from '@myelin/feature'
import type { TcpOptions } from '@myelin/transport'
import type { ProxyOptions } from '@myelin/transport/proxy'

/** TCP repeats its first packet after 1, 3, 7 and 15 s, so a dial outlasts a stall of 10 s. */
const dialMsMin = 17_000

interface DialSettings {
  readonly proxy?: (ProxyOptions & { readonly passwordFile?: string | undefined }) | undefined
  readonly session?: { readonly handshakeTimeoutMs?: number | undefined } | undefined
}

/** Throws `NODE_CONFIGURATION` if the password cannot be read. */
export function dialOptions(
  settings: DialSettings,
): Required<Pick<TcpOptions, 'proxy' | 'dialTimeoutMs'>> {
  const { proxy, session } = settings
  const { passwordFile, ...rest } = { ...proxy }
  return {
    proxy: { ...rest, password: passwordFile && followPassword(passwordFile) },
    dialTimeoutMs: Math.max(dialMsMin, session?.handshakeTimeoutMs ?? 0),
  }
}

/** Each login reads the file again. While it cannot be read, the last password stays. */
export function followPassword(file: string): () => string {
  let password = readPassword(file)
  return () => {
    try {
      password = readPassword(file)
    } catch {
      // The file is being replaced, or the process has given up its rights.
    }
    return password
  }
}

function readPassword(file: string): string {
  try {
    return readFileSync(file, 'utf8').replace(/\r?\n$/, '')
  } catch (cause) {
    // The name of the file is left out, because it may be the password itself.
    const message = `cannot read the file in proxy.passwordFile (${(cause as NodeJS.ErrnoException).code}); correct the setting or the file`
    throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
  }
}
