// Further files of eight suites, from the same sources and in the same formats.

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { test } from 'node:test'
import { sharedPath, skipWithout } from '@myelin/testkit'
import { collect } from '../src/report.ts'
import { suites } from '../src/suites.ts'
import { publicSuffixesPath } from '../src/x509-limbo.ts'

const counts: Readonly<Record<string, readonly [passed: number, skipped: number]>> = {
  'bolt04-onion': [1, 0],
  // One bundle has the blocks of a draft.
  'bpv7-bpsec': [2, 1],
  cbor: [27, 0],
  libp2p: [2, 0],
  // In one script a leader goes on after its removal.
  'raft-datadriven': [118, 9],
  'tls13-rfc8448': [12, 0],
  'x509-limbo': existsSync(publicSuffixesPath) ? [3, 0] : [2, 1],
  'x509-nist-pkits': [1, 0],
}

for (const [name, expected] of Object.entries(counts)) {
  const path = `vectors/more/${name}`
  test(`the further cases of ${name} pass`, { skip: skipWithout(path) }, async () => {
    const suite = await suites.get(name)?.()
    const outcomes = await collect(suite?.run(sharedPath(path) ?? '') ?? [])
    const {
      passed = [],
      skipped = [],
      failed = [],
    } = Object.groupBy(outcomes, (one) => one.outcome)
    assert.deepEqual(failed, [])
    assert.deepEqual([passed.length, skipped.length], expected)
  })
}
