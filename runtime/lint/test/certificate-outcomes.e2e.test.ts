// The linter repeats the health report, so this covers both, for running and stopped agents.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { runningAuthority } from '@myelin/fixtures/certificates/running-authority'
import { createAgent } from '@myelin/node'
import { eventually, VirtualClock } from '@myelin/testkit'
import { lint } from '../src/index.ts'

const said = async (options: Parameters<typeof lint>[0]) =>
  (await lint(options)).issues
    .filter(({ rule }) => rule === 'certificate-refused')
    .map(({ severity, message, mend }) => `${severity} ${message} ${mend}`)
    .join('\n')

for (const [event, expected] of [
  ['revocation', /^error .* is revoked.* myelin enrol TOKEN/],
  ['distrust', /^error .* issuer is distrusted/],
  ['outage', /^warning .* renewal has failed: .* Start its authority/],
] as const)
  test(`the outcome of the ${event} is reported until there is a new certificate`, async () => {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-outcome-'))
    await using opened = new AsyncDisposableStack()
    const running = opened.use(await runningAuthority())
    const { authority } = running
    const [home, clock] = [join(folder.path, 'ann'), new VirtualClock(Date.now())]
    {
      await using agent = await createAgent({ home, ...(event === 'outage' && { clock }) })
      const { certificate } = await agent.security.certificates.enrol(await running.token('ann'))
      assert.equal(await said({ agent }), '')
      const revoked =
        event === 'distrust' ? authority.issuers.all().at(-1)?.certificate : certificate
      if (event === 'outage') {
        await opened.disposeAsync()
        await clock.advance(0.62 * (certificate.notAfterMs - clock.wallMs()))
      } else await authority.revoke(revoked?.serialNumber as Uint8Array, 'keyCompromise')
      await eventually(async () => expected.test(await said({ agent })))
    }
    assert.match(await said({ paths: [home] }), expected)
    await using next = await runningAuthority()
    await using agent = await createAgent({ home })
    await agent.security.certificates.enrol(await next.token('ann'))
    assert.equal(await said({ agent }), '')
  })
