// An authority on loopback that issues anonymous credentials, for tests.

import assert from 'node:assert/strict'
import { type AuthorityEvent, type AuthorityOptions, AuthorityServer } from '@myelin/authority'
import { type CapabilityName, capabilityMaskOf } from '@myelin/identity'
import { testAuthority } from './test-authority.ts'

const names = [{ kind: 'ip', value: Uint8Array.of(127, 0, 0, 1) }] as const

/** Its issuer may grant everything but `compression`. */
export async function issuingAuthority(
  options: Partial<AuthorityOptions> = {},
  issuesCredentials = true,
) {
  const events: AuthorityEvent[] = []
  const audit = { record: async (event: AuthorityEvent) => void events.push(event) }
  const authority = await testAuthority({ audit, ...options }, { capabilities: 0x7f })
  const start = (port: number) =>
    AuthorityServer.start({
      authority,
      issuesCredentials,
      https: { host: '127.0.0.1', port, names },
    })
  let server = await start(0)
  const [port = 0] = server.ports
  const stop = () => server[Symbol.asyncDispose]()
  return {
    ...{ authority, events, stop },
    restart: async () => {
      await stop()
      server = await start(port)
    },
    token: async (commonName: string, can: readonly CapabilityName[]) => {
      const grant = { profile: 'agent', subject: { commonName }, lifetimeMs: 864_000_000 } as const
      const made = await authority.tokens.create({
        grant: { ...grant, capabilities: capabilityMaskOf(can) },
        url: `https://127.0.0.1:${port}`,
      })
      assert.ok(made.ok)
      return made.value.text
    },
    [Symbol.asyncDispose]: async () => {
      await stop()
      authority[Symbol.dispose]()
    },
  }
}

/** Begins at noon, two days ago: no test then meets midnight by chance, and TLS accepts what is signed. */
export function noonClock<Clock extends { wallMs(): number }>(clock: Clock) {
  const dayMs = 86_400_000
  let offsetMs = dayMs / 2 - (clock.wallMs() % dayMs) - 2 * dayMs
  return {
    ...clock,
    wallMs: () => clock.wallMs() + offsetMs,
    skipHours: (hours: number) => {
      offsetMs += hours * 3_600_000
    },
  }
}
