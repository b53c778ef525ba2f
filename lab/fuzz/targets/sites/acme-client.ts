// The order of a site's certificate against an authority that says what it likes (acme-authority.ts).

import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { createSecureContext } from 'node:tls'
import { type Clock, silentLogger } from '@myelin/base'
import { memoryStore } from '@myelin/base/system'
import type { FuzzTarget } from '@myelin/testkit'
import type { TlsIdentity } from '@myelin/transport'
import {
  type CertificateTrouble,
  SiteCertificate,
} from '../../../../features/htx/src/feature/acme/site-certificate.ts'
import { orderMsMax } from '../../../../features/htx/src/feature/limits.ts'
import { certificateFile } from '../../../../features/htx/src/feature/names.ts'
import { boundsWith } from '../bounds.ts'
import { Choices, choiceSamples } from '../choices.ts'
import { AcmeAuthority, acmeOrigin } from './acme-authority.ts'
import { dayMs, nowMs, siteName } from './site-credentials.ts'

export const acmeClientTarget: FuzzTarget = {
  name: 'acme-client',
  bounds: boundsWith({ msMax: 1000, outputBytesMax: 2 ** 22, allocatedBytesMax: 2 ** 28 }),
  samples: choiceSamples,
  cost: 20,
  decode: async (input) => {
    const choices = new Choices(input)
    const [authority, store] = [new AcmeAuthority(choices), memoryStore()]
    const closing = new AbortController()
    try {
      const site = await SiteCertificate.open({
        name: siteName,
        acme: `${acmeOrigin}/directory`,
        acmeEmail: undefined,
        store,
        host: '127.0.0.1',
        acmePort: 0,
        authorities: () => [],
        secret: new Uint8Array(32),
        clock: hurriedClock(),
        random: choices.random,
        logger: silentLogger,
        exchange: (request) => authority.answer(request),
        signal: closing.signal,
      })
      await site.look()
      const { identity, trouble } = site
      if (identity === undefined) {
        checkTrouble(trouble, choices)
        assert.equal(await store.get(certificateFile), undefined, 'a failure is stored')
      } else checkIdentity(identity)
      return identity?.cert.length
    } finally {
      closing.abort()
    }
  },
}

function checkTrouble(trouble: CertificateTrouble | undefined, { isHonest }: Choices): void {
  assert.ok(trouble !== undefined, 'no certificate, and no reason')
  const { cause, says } = trouble
  const isSlip = [TypeError, RangeError, SyntaxError, assert.AssertionError].some(
    (kind) => cause instanceof kind,
  )
  if (isSlip || isHonest) throw cause
  assert.match(says, /^\P{C}{1,1000}$/u, 'the reason is no short line')
}

function checkIdentity(identity: TlsIdentity): void {
  const [cert, key] = [String(identity.cert), String(identity.key)]
  createSecureContext({ cert, key })
  const certificate = new X509Certificate(cert)
  assert.ok(certificate.checkHost(siteName), 'a certificate for another name')
  assert.ok(certificate.validFromDate.getTime() <= nowMs + 2 * dayMs, 'a certificate of the future')
  assert.ok(certificate.validToDate.getTime() > nowMs, 'an expired certificate')
}

/** Pauses pass at once. The limit of an order ends when they add up to it, and no later timer fires. */
function hurriedClock(): Clock {
  let passedMs = 0
  let limit: { readonly atMs: number; readonly end: () => void } | undefined
  return {
    wallMs: () => nowMs + passedMs,
    monotonicMs: () => passedMs,
    defer: queueMicrotask,
    setTimer: (delayMs, callback) => {
      // Node.js runs a timer at once if its delay does not fit 31 bits.
      assert.ok(delayMs > 0 && delayMs < 2 ** 31, `a pause of ${delayMs} ms`)
      if (delayMs === orderMsMax) limit = { atMs: passedMs + delayMs, end: callback }
      else if (delayMs < orderMsMax) {
        passedMs += delayMs
        queueMicrotask(passedMs >= (limit?.atMs ?? 0) ? (limit?.end ?? callback) : callback)
      } else assert.fail('a pause beyond the limit of an order')
      return { cancel: () => {} }
    },
  }
}
