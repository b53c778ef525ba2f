// Files for the linter, in a folder that ends with the tests of the caller.

import assert from 'node:assert/strict'
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after } from 'node:test'
import { lint, toSarif } from '@myelin/node/lint'

export function lintFiles() {
  const folder = mkdtempSync(join(tmpdir(), 'myelin-lint-'))
  after(() => rmSync(folder, { recursive: true }))

  function write(name: string, text: string, mode = 0o600): string {
    const path = join(folder, name)
    writeFileSync(path, text)
    chmodSync(path, mode)
    return path
  }

  /** Lines of one file, each with the rule that has to report it. */
  const planted: readonly (readonly [line: string, rule?: string])[] = [
    ['session.requireHybrid = false', 'post-quantum-exchange'],
    ['session.rekeyHours = 720', 'key-rotation'],
    ['session.timestampWindowMs = "10 min"', 'replay-window'],
    ['session.earlyData = true', 'early-data'],
    ['session.encryptMemory = "no"', 'memory-unencrypted'],
    ['tls.rejectUnauthorized = false', 'tls-unverified'],
    ['certificates.admission = "accept"'],
    ['certificates.revocation = "off"', 'revocation-off'],
    ['metrics.port = 9464'],
    ['metrics.host = "0.0.0.0"', 'metrics-exposed'],
    ['access.allow = ["0.0.0.0/0"]', 'allow-everything'],
    ['access.balancers = ["::/0"]', 'balancers-too-wide'],
    ['keys.address = "http://vault.example.org:8200"', 'cleartext-service'],
    [`keys.secretFile = ${JSON.stringify(write('pin', '1234', 0o644))}`, 'secret-readable'],
    [`keys.modulePath = ${JSON.stringify(write('token.so', '', 0o666))}`, 'unsafe-code'],
    ['websocket.origins = ["http://example.org"]', 'cleartext-origin'],
    ['dtn.listen = ["/ip4/0.0.0.0/tcp/4556/tcpcl"]', 'bundles-without-tls'],
    ['libp2p.isOn = true'],
    ['libp2p.serveRelay = true', 'open-relay'],
    ['udp.datagramBytesMax = 300', 'fragmentation'],
    ['response.isWatching = false', 'abuse-tracking'],
    ['onion.hops = 1', 'onion-hops'],
    ['mix.delayMs = 0', 'mix-delay'],
    ['htx.browser = "none"', 'camouflage'],
    ['# jobs.at = "redis://me:hunter2@example.org"', 'hard-coded-secret'],
  ]
  const unsafe = write('un safe.toml', planted.map(([line]) => line).join('\n'))

  /** Lints a file of these lines. An issue is given as "line rule". */
  async function judge(name: string, lines: readonly string[], mode = 0o600) {
    const path = write(name, lines.join('\n'), mode)
    const results = await lint({ paths: [path] })
    assert.doesNotMatch(JSON.stringify([results, toSarif(results)]), /hunter2/)
    return {
      results,
      found: results.issues.map(({ line, rule }) => `${line} ${rule}`).sort(),
      statusOf: (id: string) => results.checks.find(({ rule }) => rule === id)?.status,
    }
  }

  return { folder, write, planted, unsafe, judge }
}
